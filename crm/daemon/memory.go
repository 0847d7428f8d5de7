package daemon

import (
	"fmt"
	"math"

	"golang.org/x/sys/unix"
)

// lockMemory keeps this process from being swapped out, which would delay heartbeats and the
// feeding of the watchdog. Pages are locked on first use, so the runtime's large reservations
// cost nothing. Nothing is locked if locked memory is limited, because allocations would fail
// at that limit.
func lockMemory() error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return err
	}
	if limit.Cur != math.MaxUint64 {
		return fmt.Errorf("at most %d bytes may be locked in memory (LimitMEMLOCK)", limit.Cur)
	}
	return unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
}
