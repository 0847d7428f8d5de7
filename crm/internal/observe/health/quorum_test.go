package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// n1 leads. Each cut has one finding, about the likelier end.
func TestAStalledMemberIsNamedOnce(t *testing.T) {
	for want, cuts := range map[string][3]string{
		"n3 critical": {"n3", "", "n1"},
		"n2 critical": {"n2", "n1 n3", "n2"},
		"n1 critical": {"n2 n3", "n1", "n1"},
		"n2 warning":  {"", "n3", "n2"},
	} {
		b := &report.Builder{State: state.New(), Cluster: apitypes.Cluster{Leader: "n1"}}
		for i, from := range cuts {
			name := fmt.Sprint("n", i+1)
			b.State.Nodes[name] = &state.Node{Phase: state.PhaseMember}
			b.Cluster.Members = append(b.Cluster.Members, apitypes.Member{Name: name, CutFrom: strings.Fields(from)})
		}
		var got []string
		for _, f := range b.Run(stalledMembers) {
			got = append(got, f.Node+map[finding.Level]string{finding.Critical: " critical", finding.Warn: " warning"}[f.Level])
		}
		if !slices.Equal(got, []string{want}) {
			t.Errorf("%q: %q, want %s", cuts, got, want)
		}
	}
}

// The log still says that n3 runs the services. That is no reason for an OK.
func TestAColdStartIsToldBeforeAnybodyIsLost(t *testing.T) {
	for story, x := range map[string]struct {
		joined, heard uint64 // the boots of n1
		mark          int64
		want          int
	}{
		"nobody has joined":      {1, 2, 0, 2},
		"n1 has joined":          {2, 2, 1, 1},
		"a daemon has restarted": {1, 1, 0, 0},
	} {
		b := &report.Builder{State: state.New(), Cluster: apitypes.Cluster{Self: "n1", Quorum: true, Members: []apitypes.Member{{Name: "n1", Boot: x.heard}, {Name: "n3"}}}}
		b.State.Nodes["n1"] = &state.Node{Phase: state.PhaseMember, Boot: x.joined}
		b.State.Nodes["n3"] = &state.Node{Phase: state.PhaseMember, Boot: 1, ColdStart: x.mark}
		if got := unseenSinceColdStart(b); len(got) != x.want {
			t.Errorf("%s: %v", story, got)
		}
	}
}

// The state has n1 as a member in its first boot, and lacks all that happened while it was away.
func TestAStateFromBeforeTheStartIsNoReasonForAnOK(t *testing.T) {
	for story, x := range map[string]struct {
		boot, incarnation uint64
		quorum, warns     bool
	}{
		"it has run all the time":            {1, 1, true, false},
		"it has booted again":                {2, 2, true, true},
		"its daemon has restarted":           {1, 2, true, true},
		"without quorum, status-stale tells": {2, 2, false, false},
	} {
		self := apitypes.Member{Name: "n1", Boot: x.boot, Incarnation: x.incarnation}
		b := &report.Builder{State: state.New(), Cluster: apitypes.Cluster{Self: "n1", Quorum: x.quorum, Members: []apitypes.Member{self}}}
		b.State.Config.Version = 1
		b.State.Nodes["n1"] = &state.Node{Phase: state.PhaseMember, Boot: 1, Incarnation: 1}
		if catchingUp(b); b.Found.Has(CatchingUp) != x.warns {
			t.Errorf("%s: %q", story, b.Found.Texts())
		}
	}
}
