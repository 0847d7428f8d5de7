package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// fencedOften puts nodes into the quarantine that the state has for those.
func (w *world) fencedOften(names ...string) {
	for _, name := range names {
		for range 3 {
			w.killHost(name)
			w.run(60 * time.Second)
		}
	}
}

// A node that was fenced too often stays empty only as long as all services have a home.
func TestAQuarantineLeavesNothingUnplaced(t *testing.T) {
	for story, c := range map[string]struct {
		banned []string // where d may not run
		role   string
		empty  bool // n3 is
		runs   bool // d does
	}{
		"others may run it":             {nil, "Started", true, true},
		"only these may run it":         {[]string{"n2"}, "Started", true, true},
		"the other empty one may not":   {[]string{"n1"}, "Started", true, true},
		"only one may, and nobody asks": {[]string{"n1", "n2"}, "Stopped", true, false},
		"nobody wants it to run":        {[]string{"n2"}, "Stopped", true, false},
		"only one of them may":          {[]string{"n1", "n2"}, "Started", false, true},
		"it may not run there, too":     {[]string{"n1", "n2", "n3"}, "Started", true, false},
	} {
		t.Run(story, func(t *testing.T) {
			config := cluster()
			for _, node := range c.banned {
				config.Constraints = append(config.Constraints, policy.Constraint{Location: &policy.Location{ID: "no-" + node, Resource: "d", Node: node, Score: "-INFINITY"}})
			}
			w := three(t, 7, config)
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", TargetRole: &c.role}})
			w.fencedOften("n1", "n3")
			w.run(30 * time.Second)
			if n3 := w.s.Settings.Nodes["n3"]; n3.Standby != c.empty {
				w.fail("n3: %+v", n3)
			}
			if runs := w.on("d") != ""; runs != c.runs {
				w.fail("d runs: %v", runs)
			}
		})
	}
}

// The node may be the only one with all data.
func TestAQuarantineEndsForWantOfAPrimary(t *testing.T) {
	for story, c := range map[string]struct {
		score, role string
		empty       bool
	}{
		"another node is promoted": {"10", "Started", true},
		"no other can be":          {"-INFINITY", "Started", false},
		"nobody wants a primary":   {"-INFINITY", "Unpromoted", true},
	} {
		config := cluster()
		config.Resources = append(config.Resources, collective(policy.Clone, "all", "promotable=true", dummy("p")))
		w := three(t, 7, config)
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "all", TargetRole: &c.role}})
		w.apply(state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-p", Value: c.score}})
		w.fencedOften("n3")
		w.run(time.Minute)
		if n3 := w.s.Settings.Nodes["n3"]; n3.Standby != c.empty {
			w.fail("%s: n3: %+v", story, n3)
		}
	}
}

// In a restart of the clone no instance has a promotion score for a moment.
func TestAQuarantineOutlastsAMomentWithoutAPrimary(t *testing.T) {
	config := cluster()
	config.Resources = append(config.Resources, collective(policy.Clone, "all", "promotable=true", dummy("p")))
	w := three(t, 7, config)
	score := func(value string, d time.Duration) {
		w.apply(state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-p", Value: value}})
		w.run(d)
	}
	score("10", time.Second)
	w.fencedOften("n3")
	w.run(time.Minute)
	for range 2 {
		score("-INFINITY", 20*time.Second)
		score("10", 20*time.Second)
	}
	if n3 := w.s.Settings.Nodes["n3"]; !n3.Standby {
		w.fail("n3: %+v", n3)
	}
}
