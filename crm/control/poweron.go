package control

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// powerOnLimit is how many attempts are made to switch a fenced node on. After that a person has to look,
// and may already be working on the machine.
const powerOnLimit = 10

// assignPowerOn gives the "on" of a reboot to the next executor when the last one is gone or has failed.
// A node that is heard booting needs no further attempt. During a stop of the cluster, nodes stay off until
// the stop is cancelled, the cluster starts again, or another fencing may need them.
func (t *turn) assignPowerOn(d *decide.Decision) {
	if t.c.state.Shutdown != nil && len(t.c.state.Fencing) == 0 {
		return
	}
	for _, target := range mapkeys.Sorted(t.c.state.Waking) {
		w := t.c.state.Waking[target]
		if m := t.c.members[target]; m.Boot > w.Boot && !m.Lost || w.Attempt >= powerOnLimit {
			continue
		}
		if w.Running && t.atWork(w.Executor, w.Incarnation, powerOnKey(w)) {
			continue
		}
		pause := min(max(time.Duration(w.Retry-w.Since)*time.Millisecond, 0), longestRetry)
		if retry := t.c.since.begun(powerOnKey(w), t.now).Add(pause); !w.Running && t.now.Before(retry) {
			t.wake(retry)
			continue
		}
		executor := t.executor(d, target, w.Attempt+1)
		if executor == "" {
			continue
		}
		wake := &state.Wake{Target: target, Boot: w.Boot, Executor: executor, Attempt: w.Attempt + 1}
		if t.propose(fmt.Sprintf("wake %s %d %d", target, w.Boot, wake.Attempt), state.Command{Wake: wake}) {
			found := "is still off"
			if w.LastError == "" && !w.Running {
				found = "has not joined since it was switched on"
			}
			t.note("node %s was fenced and %s: asking %s to switch it on, attempt %d", target, found, executor, wake.Attempt)
		}
	}
}
