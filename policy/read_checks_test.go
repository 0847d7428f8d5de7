package policy

import (
	"slices"
	"testing"
)

// A health check lends neither its on-fail to a demotion nor its timeout to a probe, and leaves
// the template's monitor in place.
func TestACheckStandsBesideTheMonitors(t *testing.T) {
	check := Op{
		Name: TaskMonitor, Interval: "1002ms", Attributes: []Pair{{Name: "role", Value: "Promoted"}, {Name: "on-fail", Value: "ignore"}},
		Params: []NVSet{{Pairs: []Pair{{Name: CheckParameter, Value: "http"}}}},
	}
	monitor := Op{Name: TaskMonitor, Interval: "10s", Attributes: []Pair{{Name: "role", Value: "Promoted"}, {Name: "timeout", Value: "77s"}}}
	m := whoMayRun(Input{Status: &Status{}, Config: &Config{
		Templates: []Resource{{ID: "t", Kind: Template, Class: "ocf", Provider: "p", Type: "db", Operations: Operations{List: []Op{monitor}}}},
		Resources: []Resource{{ID: "db", Kind: Primitive, Template: "t", Operations: Operations{List: []Op{check}}}},
	}})
	db := m.resources[0]
	if !slices.ContainsFunc(m.operations(db), func(op Op) bool { return op.Interval == "10s" }) {
		t.Errorf("the template's monitor is gone: %+v", m.operations(db))
	}
	if got := m.failureResponse(db, TaskDemote, 0); got != respRestart {
		t.Errorf("a failed demotion leads to %v", got)
	}
	for _, interval := range []int64{0, 1002} {
		if got := m.opInfo(db, opKey{TaskMonitor, interval}).timeout; got != 77000 {
			t.Errorf("the agent has %d ms for the monitor with interval %d", got, interval)
		}
	}
}

func TestAnIgnoredCheckHasNoBearingOnTheThreshold(t *testing.T) {
	for _, c := range []struct {
		name, counts string
		reached      bool
	}{
		{"alone", "fail-count-web#monitor_2001=5", false},
		{"with one failed monitor", "fail-count-web#monitor_2001=5 fail-count-web#monitor_10000=1", false},
		{"with two", "fail-count-web#monitor_2001=1 fail-count-web#monitor_10000=2", true},
	} {
		for _, clone := range []string{"", "clone all web\n"} {
			in := mustFixture(t, "option fencing-enabled=false\nnodes n1 n2\nattribute n1 "+c.counts+
				"\nprimitive web monitor=10s migration-threshold=2\n"+clone+"web on n1: start, monitor 10s, monitor 2001ms failed\n")
			web := &in.Config.Resources[0]
			if clone != "" {
				web = &web.Children[0]
			}
			web.Operations.List = append(web.Operations.List, Op{
				ID: "check", Name: TaskMonitor, Interval: "2001ms", Attributes: []Pair{{Name: "on-fail", Value: "ignore"}},
				Params: []NVSet{{Pairs: []Pair{{Name: CheckParameter, Value: "http"}}}},
			})
			x, err := Explain(in, "web", "n1")
			if err != nil || (x.Nodes[0].Word == Impossible) != c.reached {
				t.Errorf("%s, %q: %+v, %v", c.name, clone, x.Nodes, err)
			}
		}
	}
}
