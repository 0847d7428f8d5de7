package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// Both of two nodes lost their power, and n1 alone is switched on again. It remembers a cluster
// in which all was well.
func TestAStatusWithoutAMajorityTellsWhatIsKnown(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	status := func() (*Status, map[string]Node) {
		t.Helper()
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		nodes := map[string]Node{}
		for _, n := range st.Nodes {
			nodes[n.Name] = n
		}
		return st, nodes
	}
	before, _ := status()
	at := before.Resources[0].Instances[0].Node
	f.quorum, f.boot = false, 1 // a cable, and this machine has not booted
	f.silent, f.heard = map[string]bool{"n2": true}, time.Date(2026, 3, 1, 22, 47, 36, 0, time.UTC)
	st, nodes := status()
	if n := nodes["n2"]; n.Online || !n.Unclean || n.Reason != "its last heartbeat was at 22:47:36 UTC" {
		t.Errorf("n2 is shown as %+v", n.NodeView)
	}
	if !nodes["n1"].Online || len(st.Resources[0].Instances) != 1 {
		t.Errorf("what runs here is %+v on %+v", st.Resources[0], nodes["n1"].NodeView)
	}
	if !slices.ContainsFunc(st.Warnings, func(w string) bool { return strings.Contains(w, "and may be out of date") }) {
		t.Errorf("the warnings are %q", st.Warnings)
	}

	f.boot = 2
	st, _ = status()
	for _, r := range st.Resources {
		if slices.ContainsFunc(r.Instances, func(p policy.Placement) bool { return p.Node == "n1" }) || at == "n1" && r.Role != policy.RoleStopped {
			t.Errorf("%s is shown as it was before this machine booted: %+v", r.ID, r)
		}
	}
}

// A third node alone: of the others, one was heard at some time, or none ever since this daemon
// began. What runs here is known all the same.
func TestACutOffNodeAccusesNobodyFalsely(t *testing.T) {
	for name, x := range map[string]struct {
		heard  time.Time
		silent map[string]bool
		want   map[string]string // the reasons
	}{
		"both were heard":     {time.Date(2026, 3, 1, 3, 0, 0, 0, time.FixedZone("", 3600)), map[string]bool{"n2": true, "n3": true}, map[string]string{"n2": "its last heartbeat was at 02:00:00 UTC", "n3": "its last heartbeat was at 02:00:00 UTC"}},
		"none was ever heard": {time.Time{}, map[string]bool{"n2": true, "n3": true}, map[string]string{"n2": "no heartbeat received", "n3": "no heartbeat received"}},
		"one is heard":        {time.Time{}, map[string]bool{"n3": true}, map[string]string{"n3": "no heartbeat received"}},
	} {
		f, c := withLab(t, "n1", "n2", "n3")
		f.quorum, f.boot, f.heard, f.silent = false, 1, x.heard, x.silent
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range st.Nodes {
			if why, silent := x.want[n.Name]; n.Online == silent || n.Reason != why {
				t.Errorf("%s: %+v, want %q", name, n.NodeView, why)
			}
		}
	}
}

func TestAStatusWithoutQuorumSaysWhomItWaitsFor(t *testing.T) {
	for want, silent := range map[string]map[string]bool{
		"no quorum without n2 or n3: start":            {"n2": true, "n3": true},
		"no quorum without n3 (a node that was fenced": {"n3": true},
	} {
		f, c := withLab(t, "n1", "n2", "n3")
		f.quorum, f.boot, f.silent = false, 1, silent
		st, err := c.Status(t.Context())
		if err != nil || !strings.Contains(strings.Join(st.Warnings, "\n"), want) {
			t.Errorf("%q is not among %q: %v", want, st.Warnings, err)
		}
	}
}

// Right after a restart of the daemon, the silence of the others means nothing.
func TestADaemonThatHasJustStartedRaisesNoAlarm(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	f.quorum, f.starting, f.boot, f.silent = false, true, 1, map[string]bool{"n2": true, "n3": true}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range st.Nodes[1:] {
		if n.Online || n.Unclean || !n.Pending {
			t.Errorf("%s is shown as %+v", n.Name, n.NodeView)
		}
	}
	if all := strings.Join(st.Warnings, "\n"); !strings.Contains(all, "has just started") || strings.Contains(all, "recover") || strings.Contains(all, "repair") {
		t.Errorf("the warnings are %q", st.Warnings)
	}
}
