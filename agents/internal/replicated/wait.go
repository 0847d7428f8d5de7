package replicated

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// AwaitEnd waits until a process ends, or for the given time.
func AwaitEnd(ctx context.Context, pid int, d time.Duration) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		_ = sleep.For(ctx, d/10)
		return
	}
	defer unix.Close(fd)
	for until := time.Now().Add(d); ctx.Err() == nil && time.Now().Before(until); {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(min(d, 50*time.Millisecond).Milliseconds()))
		if n > 0 || err != nil && !errors.Is(err, unix.EINTR) {
			return
		}
	}
}
