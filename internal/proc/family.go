package proc

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Family is the processes of one resource, or of one holder of a lock. All built-in agents find and end theirs through it.
//
// Invariant: a stop succeeds, and a start begins, only when the family is empty, whichever of its
// members died first. Nothing of it is kept in the daemon, so that holds across a restart too.
type Family struct {
	Mark program.Mark    // that its programs were started with; may be zero
	Also func(Stat) bool // recognises members without the mark, such as those started by hand; may be nil

	// Guest says that the members run among a user's other processes, and may share a process group with those.
	// Each then gets its own signal.
	Guest bool
	// User limits the signals of a guest to this user's members; the others are waited for. 0 is no limit.
	User int
}

// ownTag is set if this daemon was itself started from a resource, as in a login through a managed sshd.
// All of its children have that tag, so it identifies nothing.
var ownTag = sync.OnceValue(func() uint64 { return Tag(os.Getpid()) })

// Members are the living processes.
func (f Family) Members() ([]Stat, error) {
	c, err := Count()
	if err != nil {
		return nil, err
	}
	return f.In(c), nil
}

// In are the members in a census. known are processes that were members earlier.
func (f Family) In(c *Census, known ...Stat) []Stat {
	roots := append(c.Marked(f.Mark), living(known)...)
	if tag := f.Mark.Tag(); tag != ownTag() {
		roots = append(roots, c.tagged[tag]...)
	}
	for _, s := range c.All {
		if f.Also != nil && f.Also(s) {
			roots = append(roots, s)
		}
	}
	return c.WithDescendants(roots)
}

// End asks the members to end by a signal, kills what is left after the grace, and returns when there is none.
// With the signal 0 it only waits for that long.
func (f Family) End(ctx context.Context, signal syscall.Signal, grace time.Duration) error {
	polite, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	var left []Stat
	for first := true; ; first = false {
		c, err := Count()
		if err != nil {
			return err
		}
		if left = f.In(c, left...); len(left) == 0 {
			return nil
		}
		switch {
		case first && signal != syscall.SIGKILL:
			f.signal(left, signal)
			f.signal(left, syscall.SIGCONT) // what is stopped cannot obey
			await(polite, left)
		case polite.Err() == nil:
			await(polite, left) // these are new, and may be what cleans up
		case first || ctx.Err() == nil:
			f.signal(left, syscall.SIGKILL)
			brief, cancel := context.WithTimeout(ctx, time.Second) // one of them may wait for a child that was forked meanwhile
			await(brief, left)
			cancel()
		default:
			return fmt.Errorf("processes have not exited: %s", Describe(left))
		}
	}
}

func (f Family) signal(members []Stat, signal syscall.Signal) {
	if !f.Guest {
		Signal(members, signal)
		return
	}
	for _, s := range members {
		if user, known := User(s.PID); f.User == 0 || known && user == f.User {
			s.signal(signal)
		}
	}
}

// Kill ends the members at once.
func (f Family) Kill(ctx context.Context) error { return f.End(ctx, syscall.SIGKILL, 0) }

// await returns when some processes have ended, or ctx is over.
func await(ctx context.Context, some []Stat) {
	for pause := time.Millisecond / 2; ctx.Err() == nil; pause = min(pause*3/2, 50*time.Millisecond) {
		if some = living(some); len(some) == 0 {
			return
		}
		_ = sleep.For(ctx, pause)
	}
}

func living(some []Stat) []Stat {
	return slices.DeleteFunc(slices.Clone(some), func(s Stat) bool { return !s.Lives() })
}

// Signal sends a signal once to each process. The leader of a process group gets it with its whole group,
// so a child that is being forked is not missed.
func Signal(some []Stat, signal syscall.Signal) {
	groups := map[int]bool{}
	for _, s := range some {
		if s.PID == s.Group && s.PID > 1 && s.Group != syscall.Getpgrp() && s.Lives() {
			groups[s.Group] = syscall.Kill(-s.Group, signal) == nil
		}
	}
	for _, s := range some {
		if !groups[s.Group] {
			s.signal(signal)
		}
	}
}

func (s Stat) signal(signal syscall.Signal) {
	p, _ := os.FindProcess(s.PID) // never fails on Unix; it holds a pidfd, which keeps naming the same process
	if s.Lives() {
		_ = p.Signal(signal) // it may have ended
	}
	_ = p.Release()
}

// Describe names a few processes and their states, for people.
func Describe(some []Stat) string {
	names := lists.Map(some, func(s Stat) string { return fmt.Sprintf("%d (state %c)", s.PID, s.State) })
	return plain.Few(names, 4)
}
