package roller

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
)

func TestARebootWaitsForALockHolder(t *testing.T) {
	for _, released := range []bool{true, false} {
		b, held := newBench(t, roll.Spec{Drain: true}, "n1", "n2", "n3"), map[string][]string{"n2": {"migrate"}}
		b.Locks = func(node string) []string { return held[node] }
		plan := []apitypes.RollNode{{Node: "n2"}}
		if Foresee(b.st, b.World, b.st.Roll.Spec, plan); !strings.Contains(strings.Join(plan[0].Work, ""), "lock migrate") {
			t.Errorf("the plan omits the lock: %+v", plan)
		}
		b.after(jobstate.DrainWait - time.Second)
		if b.want(roll.Draining, "n2"); released {
			clear(held)
			b.after(0)
		} else {
			b.after(time.Second)
		}
		b.want(roll.Running, "n2")
	}
}
