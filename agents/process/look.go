package process

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
)

// found is the truth about a resource's processes.
type found struct {
	pidfile string
	main    identity // of the main process, alive or not; pid 0: unknown
	alive   bool     // whether the main process lives
	state   byte     // of the main process, if it lives
	left    []int    // its living descendants, sorted

	boot   string
	census *census // nil if none was needed
}

func (f found) nothing() bool { return !f.alive && len(f.left) == 0 }

// all is every process to be ended, the main one first.
func (f found) all() []int {
	if f.alive {
		return append([]int{f.main.pid}, f.left...)
	}
	return f.left
}

// look finds the resource's main process by its pid file, else by its mark.
// Only when that is gone, or when children is set, are its children looked for,
// which takes a walk through all processes.
func (a *Agent) look(pidfile string, children bool) (found, error) {
	boot, err := proc.BootID()
	if err != nil {
		return found{}, fmt.Errorf("learn this boot's id: %w", err)
	}
	f := found{pidfile: pidfile, boot: boot}
	f.main, err = readRecord(pidfile)
	if err != nil && !errors.Is(err, errNoRecord) {
		return found{}, fmt.Errorf("read the pid file: %w", err)
	}
	if f.main.boot != boot {
		f.main = identity{} // of another life
	}
	if f.main.pid != 0 {
		s, err := proc.Read(f.main.pid)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return found{}, fmt.Errorf("look at process %d: %w", f.main.pid, err)
		}
		f.alive, f.state = err == nil && s.Born == f.main.born && !s.Dead(), s.State
		if f.alive && !children {
			return f, nil
		}
	}
	c, err := a.counter.take()
	if err != nil {
		return found{}, err
	}
	if f.census = c; f.main.pid == 0 {
		f.findMain(c.withMark(pidfile), boot)
	}
	candidates := slices.Concat(c.withMark(pidfile), c.withTag(pidfile))
	if f.main.pid != 0 {
		candidates = append(candidates, c.sessions[f.main.pid]...)
	}
	for _, s := range candidates {
		if s.PID != f.main.pid && f.owns(s) {
			f.left = append(f.left, s.PID)
		}
	}
	slices.Sort(f.left)
	f.left = slices.Compact(f.left)
	return f, nil
}

// findMain looks, for want of a record, for the oldest leader of a session
// that bears our mark: children that made a session of their own are younger.
func (f *found) findMain(marked []proc.Stat, boot string) {
	for _, s := range marked {
		if s.PID == s.Session && (!f.alive || s.Born < f.main.born) {
			f.main, f.alive, f.state = identity{pid: s.PID, born: s.Born, boot: boot}, true, s.State
		}
	}
}

// owns says whether a process belongs to the resource: it has the resource's mark or tag, or it is
// in the main process's session, is not older, and has no other resource's mark.
//
// The kernel does not use a number again while it still names a session, so membership alone is nearly
// proof. It is needed for a process without a tag that has overwritten its environment.
func (f *found) owns(s proc.Stat) bool {
	if s.PID == os.Getpid() {
		return false
	}
	if s.PID == f.main.pid && s.Born == f.main.born {
		return true
	}
	if file, ok := markOf(s.PID); ok {
		return file == f.pidfile
	}
	return f.main.pid != 0 && s.Session == f.main.pid && s.Born >= f.main.born || hasTag(s.PID, f.pidfile)
}
