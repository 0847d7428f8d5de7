package daemon

import (
	"os"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/watcher"
)

// timeoutSaver wraps a machine and saves the timeout of an armed watchdog until the next boot. The
// next daemon may be unable to read it from the SBD disks.
type timeoutSaver struct {
	watcher.Machine
	file string
}

// Arm starts the watchdog.
func (c timeoutSaver) Arm(device string, virtual bool, timeout time.Duration) (watcher.Watchdog, error) {
	watchdog, err := c.Machine.Arm(device, virtual, timeout)
	if err == nil {
		_ = os.WriteFile(c.file, []byte(strconv.Itoa(int(watchdog.Timeout()/time.Second))), 0o600) // without it the next daemon needs the disks
	}
	return watchdog, err
}

// left is the timeout of a watchdog that an earlier daemon may have left counting; 0
// if there is none.
func (c timeoutSaver) left() time.Duration {
	text, err := os.ReadFile(c.file)
	if err != nil {
		return 0
	}
	seconds, err := strconv.Atoi(string(text))
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// forget removes the saved timeout after the watchdog was stopped.
func (c timeoutSaver) forget() { _ = os.Remove(c.file) }
