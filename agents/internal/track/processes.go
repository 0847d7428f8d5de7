package track

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
)

// mark is in the environment of each run and of all that it starts; its value is the resource's record. It stands
// in no argument, where a script such as "pgrep -f nginx" would find the name "chk_nginx" and pass.
const mark = "HOLDFAST_TRACK"

// marked are the living processes of a resource.
func marked(r record) ([]proc.Stat, error) {
	all, err := proc.All()
	return slices.DeleteFunc(all, func(s proc.Stat) bool {
		value, _ := proc.Variable(s.PID, mark)
		return s.Dead() || value != string(r) || !proc.SameNamespace(s.PID)
	}), err
}

// endOrphans kills the run that a dead daemon has left, which no timeout would end. A service that the script has
// started in a session of its own stays.
func endOrphans(r record) {
	found, _ := marked(r) // the stop looks again, and reports the error
	for _, s := range found {
		if s.Group != s.Session && !slices.ContainsFunc(found, func(leader proc.Stat) bool { return leader.PID == s.Session }) {
			_ = syscall.Kill(s.PID, syscall.SIGKILL) // it may have ended
		}
	}
}

// endProcesses kills all processes of a resource, and returns when they are gone.
func endProcesses(ctx context.Context, r record) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		found, err := marked(r)
		if err != nil || len(found) == 0 {
			return err
		}
		for _, s := range found {
			_ = syscall.Kill(s.PID, syscall.SIGKILL) // it may have ended
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("its process %d does not end", found[0].PID)
		}
	}
}
