package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource with on-fail = standby fails on each node in turn. The other services keep a home.
func TestAMistakeDoesNotEmptyEveryNode(t *testing.T) {
	for _, c := range []struct {
		task    agents.Action
		cloned  bool
		emptied int
	}{{agents.Start, false, 1}, {agents.Monitor, false, 1}, {agents.Start, true, 2}, {agents.Monitor, true, 2}} {
		app := primitive("app")
		op := policy.Op{ID: "o", Name: string(c.task), Interval: "0", Attributes: []policy.Pair{{Name: "on-fail", Value: "standby"}}}
		if c.task == agents.Monitor {
			op.Interval = "10s"
		}
		if app.Operations.List = []policy.Op{op}; c.cloned {
			app = policy.Resource{ID: "apps", Kind: policy.Clone, Children: []policy.Resource{app}}
		}
		config := cluster()
		config.Resources = append(config.Resources, app)
		w := newWorld(t, 9, config, "n1", "n2", "n3")
		for _, h := range w.hosts {
			if c.task == agents.Start {
				h.agent.Always("app", agents.Start, fake.Answer{Code: agents.ErrGeneric})
			}
		}
		for range 4 {
			w.run(10 * time.Second)
			for _, name := range mapkeys.Sorted(w.hosts) {
				if h := w.hosts[name]; h.agent.State("app") == fake.Started {
					h.agent.Set("app", fake.Stopped)
					found := w.s.Nodes[name].History["app"].Records["app_monitor_10000"]
					found.RC = 7
					w.tell(h, h.boot, h.inc, &state.Result{Node: name, Incarnation: h.inc, Resource: "app", Record: found})
				}
			}
		}
		w.run(10 * time.Second)
		w.wantRunning("a", "b", "c", "d")
		d, err := decide.Decide(w.s, w.now, "n1", true)
		if err != nil {
			t.Fatal(err)
		}
		emptied := slices.DeleteFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return !n.StandbyOnFail })
		if len(emptied) != c.emptied || len(d.NotEmptied) != 3-c.emptied || w.on("app") != "" {
			w.fail("%+v: %d nodes are emptied, %v are not, app runs on %q", c, len(emptied), d.NotEmptied, w.on("app"))
		}
	}
}
