package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// What an agent has put right by itself is told, as no failure, with and without a recurring
// monitor, and not without end.
func TestWhatWasMendedIsTold(t *testing.T) {
	for name, intervalMS := range map[string]int64{"monitor_10000": 10000, state.Noticed + "_0": 0} {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(t, 1, fake.New(), state.New())
			n.order("a", policy.TaskStart, 0, 0)
			synctest.Wait()
			if intervalMS > 0 {
				n.order("a", policy.TaskMonitor, intervalMS, 0)
				synctest.Wait()
			}
			begun := len(n.reports)
			n.agent.Mend("a", "its address was removed; put back", time.Now())
			synctest.Wait()
			rec := n.s.Nodes["n1"].History["a"].Records["a_"+name]
			if len(n.reports) != begun+1 || rec.RC != 0 || rec.ExitReason != "its address was removed; put back" {
				t.Errorf("%s: %v, %+v", name, n.reports, rec)
			}
			for range 20 {
				n.agent.Mend("a", "again", time.Now())
				synctest.Wait()
			}
			if told := len(n.reports) - begun; told != mostMended {
				t.Errorf("%s: told %d times within a minute", name, told)
			}
			time.Sleep(mendedWindow)
			n.agent.Mend("a", "later", time.Now())
			synctest.Wait()
			if told := len(n.reports) - begun; told != mostMended+1 || len(n.s.Nodes["n1"].Failures) > 0 {
				t.Errorf("%s: told %d times, failures %v", name, told, n.s.Nodes["n1"].Failures)
			}
		})
	}
}
