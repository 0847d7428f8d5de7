package filesystem

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// stop unmounts the file system, with all that is mounted below it.
func (a *Agent) stop(ctx context.Context, _ agents.Request, c config) agents.Result {
	unlock, err := a.lock(ctx, c.directory)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	defer unlock()
	u := &unmounting{agent: a, cfg: c, src: a.find(c), began: time.Now()}
	u.end = u.began.Add(time.Minute)
	if deadline, ok := ctx.Deadline(); ok {
		// Leave a moment to say why.
		u.end = deadline.Add(-min(500*time.Millisecond, time.Until(deadline)/10))
	}
	c.wakeServers()
	if err := u.unmount(ctx); err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	remark, err := u.released(ctx)
	if err == nil {
		err = c.endServers(ctx, a.grace)
	}
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	a.traces.end(c)
	if len(u.ended) > 0 {
		remark = strings.TrimSuffix("ended "+list(u.ended)+"; "+remark, "; ")
	}
	return outcome.Of(agents.OK, "%s", remark)
}

// unmounting is one stop in progress.
type unmounting struct {
	agent *Agent
	cfg   config
	src   source
	began time.Time
	end   time.Time // when to give up

	dir   string
	did   bool         // something was unmounted
	asked map[int]bool // processes that got a SIGTERM
	ended []holder     // the same, for the history
	told  bool         // the log says what it waits for
}

// The stages of a stop whose file system is busy. Something that only looked (df, a
// backup's stat) is gone after busyGrace.
const (
	busyGrace  = 100 * time.Millisecond
	resignedAt = time.Second // without the right to signal
	politeMax  = 10 * time.Second
	longWait   = 5 * time.Second
	maxRounds  = 20 // of unmounting with success
)

// unmount works until nothing of ours is on the directory.
func (u *unmounting) unmount(ctx context.Context) error {
	polite := u.politeUntil()
	pause := 5 * time.Millisecond
	var holders []holder
	for rounds := 0; ; {
		t, err := readTable()
		if err != nil {
			return fmt.Errorf("cannot read the mount table: %w", err)
		}
		u.dir = t.place(u.cfg.directory)
		ours := t.at(u.dir).of(u.src)
		if len(ours) == 0 {
			return nil
		}
		u.agent.traces.see(u.cfg, u.src, ours[len(ours)-1])
		mounts := t.under(u.dir)
		err = u.try(ctx, mounts)
		if err == nil {
			if u.did, rounds = true, rounds+1; rounds > maxRounds {
				return fmt.Errorf("%s is still mounted after repeated unmounts; check whether another program remounts it", u.dir)
			}
			continue // look again: is it gone?
		}
		if !errors.Is(err, unix.EBUSY) {
			return err
		}
		now := time.Now()
		over := u.late(now) || ctx.Err() != nil
		if over && holders != nil {
			return u.busy(mounts, holders) // as it was a moment ago: another search could take too long
		}
		if over || now.After(u.began.Add(busyGrace)) {
			s := newSearch(mounts, u.dir)
			if holders = s.holders(); len(holders) == 0 {
				s = newSearch(append(followers(mounts), mounts...), u.dir)
				holders = s.holders()
			}
			if over {
				return u.busy(mounts, holders)
			}
			u.tellWait(now, func() error { return u.busy(mounts, holders) })
			u.evict(s, holders, now.After(polite))
		}
		pause = u.wait(ctx, pause)
	}
}

// tellWait logs once why a stop takes long, while a person can still end what it waits for.
func (u *unmounting) tellWait(now time.Time, why func() error) {
	if !u.told && now.Sub(u.began) > longWait {
		u.told = true
		u.agent.log.Warn("the stop operation is waiting to unmount the file system", "directory", u.cfg.directory, "why", why())
	}
}

// wait sleeps until the next attempt, but not beyond the time to give up, and
// returns how long to wait after that one.
func (u *unmounting) wait(ctx context.Context, pause time.Duration) time.Duration {
	_ = sleep.For(ctx, min(pause, max(time.Until(u.end), 0)+time.Millisecond))
	return min(2*pause, 100*time.Millisecond)
}

// politeUntil is when SIGTERM has had its chance.
func (u *unmounting) politeUntil() time.Time {
	now := time.Now()
	return now.Add(busyGrace + min(u.end.Sub(now)/3, politeMax))
}

// late says whether it is time to give up.
func (u *unmounting) late(now time.Time) bool {
	return now.After(u.end) || !u.cfg.kill && now.After(u.began.Add(resignedAt))
}

// try unmounts all mounts once, those below first.
func (u *unmounting) try(ctx context.Context, mounts table) error {
	for _, m := range mounts {
		err := u.umount(ctx, m)
		if err == nil || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOENT) {
			continue // EINVAL: somebody else was quicker
		}
		return fmt.Errorf("cannot unmount %s: %w", m.Mountpoint, err)
	}
	return nil
}

// umount is one umount2(2). A network file system whose server is lost hangs
// there, until the pending requests are given up by force.
func (u *unmounting) umount(ctx context.Context, m *mountinfo.Info) error {
	if u.src.kind != network {
		return unix.Unmount(m.Mountpoint, unix.UMOUNT_NOFOLLOW)
	}
	done := make(chan error, 1)
	go func() { done <- unix.Unmount(m.Mountpoint, unix.UMOUNT_NOFOLLOW) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	case <-time.After(u.end.Sub(u.began) / 3):
	}
	u.agent.log.Warn("the server does not answer; unmounting by force", "directory", m.Mountpoint)
	return unix.Unmount(m.Mountpoint, unix.UMOUNT_NOFOLLOW|unix.MNT_FORCE)
}

// evict ends the processes that hold the mounts, as far as it may.
func (u *unmounting) evict(s search, all []holder, hard bool) {
	if !u.cfg.kill {
		return
	}
	for _, h := range all {
		if h.spared != "" || !hard && u.asked[h.pid] {
			continue
		}
		sig := unix.SIGTERM
		if hard {
			sig = unix.SIGKILL
		}
		if s.signal(h, sig) {
			if u.asked == nil {
				u.asked = map[int]bool{}
			}
			if !u.asked[h.pid] {
				u.ended = append(u.ended, h)
			}
			u.asked[h.pid] = true
			u.agent.log.Info("killing a process that keeps a file system busy",
				"directory", u.dir, "process", h.name, "pid", h.pid, "by", h.how, "signal", unix.SignalName(sig))
		}
	}
}

// busy is the error that names the holders of the file system.
func (u *unmounting) busy(mounts table, all []holder) error {
	why := ""
	if !u.cfg.kill {
		why = " (kill=none)"
	}
	if len(all) > 0 {
		return fmt.Errorf("%s is busy and cannot be unmounted%s: held by %s", u.dir, why, list(all))
	}
	var users []string
	for _, m := range mounts {
		users = append(users, kernelUsers(numberOf(m))...)
	}
	if len(users) == 0 {
		users = []string{"by something else, such as an NFS export or a mount in another namespace"}
	}
	return fmt.Errorf("%s is busy and cannot be unmounted: no process holds it; it is used %s", u.dir, strings.Join(users, ", "))
}
