package daemon

import (
	"bytes"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// overloadedMachine needs longer than proposalLimit for an entry that sets the attribute "late".
type overloadedMachine struct{ *machine }

func (m overloadedMachine) Apply(e core.Entry) any {
	if bytes.Contains(e.Data, []byte(`"late"`)) {
		time.Sleep(proposalLimit + time.Second)
	}
	return m.machine.Apply(e)
}

// A database's start fails if it cannot write an attribute, and that failure bans the database from the node.
func TestAProposalOutlastsAPauseThatTheClusterTolerates(t *testing.T) {
	t.Parallel()
	place := newPlace(t, "n1")
	if err := InitCluster(place, "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	d := openMember(t.Context(), t, place, func(cfg *membership.Config) {
		cfg.FailureTimeout, cfg.App = time.Minute, overloadedMachine{cfg.App.(*machine)}
	})
	err := d.proposeOnce(t.Context(), state.Command{SetAttribute: &state.SetAttribute{Name: "late", Value: "yes"}})
	if err != nil || d.State().Attributes["late"] != "yes" {
		t.Errorf("the attributes are %v after the error %v", d.State().Attributes, err)
	}
}

// One result is there, and the others come after a millisecond.
func TestResultsWaitForEachOtherOnlyInALargeCluster(t *testing.T) {
	for name, c := range map[string]struct {
		histories, orders, others, want int
		took                            time.Duration
	}{
		"a usual cluster":       {100, 10, 9, 1, 0},
		"a single order":        {10000, 1, 0, 1, 0},
		"a monitor's failure":   {10000, 0, 0, 1, 0},
		"a batch":               {10000, 10, 9, 10, time.Millisecond},
		"one order hangs":       {10000, 10, 8, 9, 50 * time.Millisecond},
		"more than will fit in": {10000, 300, 299, maxResults, time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			me := &state.Node{History: map[string]*state.ResourceHistory{}}
			st := &state.State{Nodes: map[string]*state.Node{"n1": me}, Pending: map[string]*state.Operation{"other": {Node: "n2"}}}
			for i := range c.histories {
				me.History[strconv.Itoa(i)] = nil
			}
			for i := range c.orders {
				st.Pending[strconv.Itoa(i)] = &state.Operation{Node: "n1"}
			}
			more, began := make(chan reported, c.others), time.Now()
			time.AfterFunc(time.Millisecond, func() {
				for range c.others {
					more <- reported{}
				}
			})
			if got := gatherResults(make([]reported, 1), more, st, "n1"); len(got) != c.want || time.Since(began) != c.took {
				t.Errorf("%s: %d results after %v, want %d after %v", name, len(got), time.Since(began), c.want, c.took)
			}
		})
	}
}
