package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestDiskFault(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		free, size int64
		bad        bool
	}{
		{0, 0, false}, // not known
		{10 * gib, 100 * gib, false},
		{3 * gib, 100 * gib, false}, // little of it, and yet enough
		{gib, 100 * gib, true},
		{gib, 10 * gib, false},
		{100 << 20, gib, true},
		{0, gib, true},
	} {
		if got := (Disk{Path: "/var/lib/holdfast", Free: c.free, Size: c.size}).Fault(); (got != "") != c.bad {
			t.Errorf("%d of %d MiB: %q", c.free>>20, c.size>>20, got)
		}
	}
}

// A disk that is nearly full is told by the status of its node, and by all nodes together.
func TestAFullDiskIsTold(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	f.disk = Disk{Path: "/var/lib/holdfast", Free: 5 << 20, Size: 1 << 30}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the simple status", st.Simple(), "the disk under /var/lib/holdfast is nearly full, 5 of 1024 MiB are free")
	all, err := c.AllAilments(t.Context())
	if err != nil || len(all) != 1 || !strings.HasPrefix(all[0], "n1: the disk") {
		t.Errorf("%q, %v", all, err)
	}
	own, err := c.Ailments(t.Context())
	if err != nil || !slices.Equal(own, f.Cluster().Ailments()) {
		t.Errorf("%q, %v", own, err)
	}
}

// What another node has told of itself is in the status of each, and is no attribute to look at.
func TestAilmentsOfOthers(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	c2 := f.Cluster()
	c2.Disk = Disk{Path: "/var", Free: 1 << 20, Size: 1 << 30}
	said := c2.ForOthers()
	if _, err := c.SetAttribute(t.Context(), Attribute{Node: "n2", Name: AilmentsAttribute, Value: &said}); err != nil {
		t.Fatal(err)
	}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"n2: the disk under /var is nearly full: free up space, or this node will be unable to store cluster updates"} {
		if !slices.Contains(st.Warnings, want) {
			t.Errorf("%q lacks %q", st.Warnings, want)
		}
	}
	for _, n := range st.Nodes {
		if len(n.Attributes) > 0 {
			t.Errorf("%s has %v", n.Name, n.Attributes)
		}
	}
}

// n2 and n3 do not hear each other, and n1 hears both.
func TestABrokenPathBetweenOthers(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	now := lookup.Time(f.State().Clock).Add(time.Minute)
	atN2 := f.Cluster()
	atN2.Self, atN2.Members[2].State, atN2.Members[2].LastHeard = "n2", "suspect", now.Add(-time.Second)
	if said := atN2.BrokenPaths(f.State(), now); said != nil {
		t.Errorf("after a second: %q", said)
	}
	said := strings.Join(atN2.BrokenPaths(f.State(), now.Add(time.Minute)), "\n")
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: UnheardAttribute, Value: said}})
	st, err := c.Status(t.Context())
	if err != nil || !strings.Contains(strings.Join(st.Warnings, "\n"), "n2: receives no heartbeats from n3") {
		t.Errorf("%q, %v", st.Warnings, err)
	}
	for node, quorum := range map[string]bool{"n1": false, "n2": true, "n3": true} {
		p, err := preview.Suppose(f.State(), f.Cluster(), []string{"node-fail=" + node}, now)
		if err != nil || p.Quorum != quorum {
			t.Errorf("without %s: %q, %v", node, p.Notes, err)
		}
	}
}
