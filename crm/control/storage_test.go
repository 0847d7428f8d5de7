package control

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/policy"
)

// Two file systems on different nodes lose their disk array.
func TestALostArrayCostsOneMachine(t *testing.T) {
	c := cluster()
	for i, node := range []string{"n2", "n3"} {
		r := &c.Resources[2+i]
		r.Type = "filesystem"
		c.Constraints = append(c.Constraints, policy.Constraint{Location: &policy.Location{ID: "at-" + r.ID, Resource: r.ID, Node: node, Score: "50"}})
	}
	w := three(t, 5, c)
	failure := fake.Answer{Code: agents.ErrGeneric, Reason: "input/output error"}
	w.nature = func(a *fake.Agent) {
		a.Always("c", agents.Start, failure)
		a.Always("d", agents.Start, failure)
	}
	for _, h := range w.hosts {
		w.nature(h.agent)
	}
	w.cannotStop("c")
	w.cannotStop("d")
	w.run(10 * time.Minute)
	if fenced, text := w.fencedNodes(), w.blockedText(); len(fenced) != 1 || !strings.Contains(text, "repair the shared storage") {
		w.fail("fenced %v:\n%s", fenced, text)
	}
	w.wantRunning("a", "b")
}
