package vm

import (
	"bytes"
	"io"
	"strings"
	"sync"
)

// consoleTail is how many bytes of output are kept for error messages.
const consoleTail = 1024

// console logs the output of a machine's serial port and of QEMU, and detects a kernel panic.
type console struct {
	log     io.Writer
	onPanic func()

	mu   sync.Mutex
	tail []byte
}

// Write implements io.Writer. It never fails, so that a full log does not stop the machine.
func (c *console) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, _ = c.log.Write(p)
	c.tail = append(c.tail, p...)
	if bytes.Contains(c.tail, []byte("Kernel panic - not syncing")) {
		c.onPanic()
	}
	c.tail = c.tail[max(0, len(c.tail)-consoleTail):]
	return len(p), nil
}

// lastLines returns the end of the output, indented for an error message.
func (c *console) lastLines() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	lines := strings.FieldsFunc(string(c.tail), func(r rune) bool { return r == '\r' || r == '\n' })
	if len(lines) == 0 {
		return ""
	}
	return "; its console shows:\n  " + strings.Join(lines[max(0, len(lines)-3):], "\n  ")
}
