package screen

import (
	"bytes"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Prose writes text for people to a terminal, and breaks lines between words. Commands that
// stand on a line of their own stay whole, so that they can be copied.
type Prose struct {
	Out     io.Writer
	Columns func() int // 0: as wide as it likes

	line []byte // that has not ended yet
}

// Write implements io.Writer. A line appears when it has ended, or with Flush.
func (p *Prose) Write(text []byte) (int, error) {
	end := bytes.LastIndexByte(text, '\n') + 1
	if end > 0 {
		lines := append(p.line, text[:end]...)
		p.line = nil
		if err := p.put(lines); err != nil {
			return 0, err
		}
	}
	p.line = append(p.line, text[end:]...)
	return len(text), nil
}

// Flush writes a line that has no end.
func (p *Prose) Flush() error {
	rest := p.line
	p.line = nil
	return p.put(rest)
}

func (p *Prose) put(text []byte) error {
	if limit := p.Columns(); limit > 0 {
		text = []byte(Fold(string(text), limit))
	}
	_, err := p.Out.Write(text)
	return err
}

// Fold breaks the lines of a text between words. A word that is too long for any line
// stays whole, because a terminal that breaks it by itself still copies it in one piece.
func Fold(text string, limit int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if !isCommand(line) {
			lines[i] = strings.Join(wrap(line, limit, false), "\n")
		}
	}
	return strings.Join(lines, "\n")
}

func isCommand(line string) bool {
	body := strings.TrimLeft(line, " ")
	return len(body) < len(line) && (strings.HasPrefix(body, "crm ") || strings.HasPrefix(body, "systemctl ") || strings.Contains(body, "| crm "))
}

// Columns is how wide a terminal is at the moment, 0 if that is not known.
func Columns(f *os.File) int {
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Col)
}
