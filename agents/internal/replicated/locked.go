package replicated

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// LockedBy says which process has locked a file of a database (fcntl), "" if none has.
// Servers lock their data so that no second one touches it.
//
// A killed process loses its command line first, and its locks only when its memory is freed, which can take seconds.
// ending reports such a holder; it can no longer be identified.
func LockedBy(path string) (who string, ending bool) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return "", false
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return "", false
	}
	if unit := proc.Unit(int(lock.Pid)); unit != "" && unit != proc.Unit(os.Getpid()) {
		return fmt.Sprintf("%s, which the cluster did not start: run systemctl disable --now %s", unit, unit), false
	}
	ending = lock.Pid > 0 && proc.Arguments(int(lock.Pid)) == nil // a process in another namespace has no number
	return fmt.Sprintf("process %d, which must be stopped first", lock.Pid), ending
}
