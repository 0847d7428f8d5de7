package track

import (
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// mark is on each run and on all that it starts. It stands in no argument, where a script such as
// "pgrep -f nginx" would find the name "chk_nginx" and pass.
func (r record) mark() program.Mark {
	return program.Mark{Variable: "HOLDFAST_TRACK", Value: string(r)}
}

// family is the processes of the resource.
func (r record) family() proc.Family { return proc.Family{Mark: r.mark()} }

// endOrphans kills the run that a dead daemon has left, which no timeout would end. A service that the script has
// started in a session of its own stays.
func endOrphans(r record) {
	found, _ := r.family().Members() // the stop looks again, and reports the error
	for _, s := range found {
		if s.Group != s.Session && !slices.ContainsFunc(found, func(leader proc.Stat) bool { return leader.PID == s.Session }) {
			_ = syscall.Kill(s.PID, syscall.SIGKILL) // it may have ended
		}
	}
}
