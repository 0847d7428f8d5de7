package process

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// found is the truth about a resource's processes.
type found struct {
	pidfile string
	main    identity    // of the main process, alive or not; pid 0: unknown
	alive   bool        // whether the main process lives
	state   byte        // of the main process, if it lives
	left    []proc.Stat // its living descendants

	boot   string
	census *proc.Census // nil if none was needed
}

func (f found) nothing() bool { return !f.alive && len(f.left) == 0 }

// look finds the resource's main process by its pid file, else by its mark.
// Only when that is gone, or when children is set, are its children looked for,
// which takes a walk through all processes.
func (a *Agent) look(pidfile string, children bool) (found, error) {
	boot, err := proc.BootID()
	if err != nil {
		return found{}, fmt.Errorf("cannot read the boot ID: %w", err)
	}
	f := found{pidfile: pidfile, boot: boot}
	f.main, err = readRecord(pidfile)
	if err != nil && !errors.Is(err, errNoRecord) {
		return found{}, fmt.Errorf("cannot read the pid file: %w", err)
	}
	if f.main.boot != boot {
		f.main = identity{} // of another life
	}
	if f.main.pid != 0 {
		s, err := proc.Read(f.main.pid)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return found{}, fmt.Errorf("cannot inspect process %d: %w", f.main.pid, err)
		}
		f.alive, f.state = err == nil && s.Born == f.main.born && !s.Dead(), s.State
		if f.alive && !children {
			return f, nil
		}
	}
	c, err := proc.Count()
	if err != nil {
		return found{}, err
	}
	if f.census = c; f.main.pid == 0 {
		f.findMain(c.Marked(markOf(pidfile)), boot)
	}
	f.left = slices.DeleteFunc(f.family().In(c), func(s proc.Stat) bool { return s.PID == f.main.pid })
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

// family is all processes of the resource. Besides those with its mark, these are the main process, and those in its
// session that are not older and have no other resource's mark.
//
// The kernel does not use a number again while it still names a session, so membership alone is nearly
// proof. It is needed for a process without a tag that has overwritten its environment.
func (f found) family() proc.Family {
	return proc.Family{Mark: markOf(f.pidfile), Also: func(s proc.Stat) bool {
		if s.PID == f.main.pid {
			return s.Born == f.main.born
		}
		if f.main.pid == 0 || s.Session != f.main.pid || s.Born < f.main.born {
			return false
		}
		if leader, err := proc.Read(f.main.pid); err == nil && leader.Born != f.main.born {
			return false // the number is another's by now, and so is the session
		}
		_, marked := proc.Variable(s.PID, markVariable)
		return !marked
	}}
}
