package replicated

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
)

// LockedBy says which process has locked a file of a database (fcntl), "" if none has.
// Servers lock their data so that no second one touches it.
func LockedBy(path string) string {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return ""
	}
	if unit := proc.Unit(int(lock.Pid)); unit != "" && unit != proc.Unit(os.Getpid()) {
		return fmt.Sprintf("%s, which the cluster did not start: systemctl disable --now %s", unit, unit)
	}
	return fmt.Sprintf("process %d, which has to end first", lock.Pid)
}
