package daemon

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/panics"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// The leader's state has a nil operation, on which a join panics. The other member applies the join.
func TestPanicInApplyIsRepairedThroughTheLog(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // reached only if the test fails
	var loops sync.WaitGroup
	defer loops.Wait()
	defer cancel()
	faulty, sound := leaderAndObserver(ctx, t)
	if err := faulty.Sync(ctx); err != nil {
		t.Fatal(err)
	}
	damaged := *faulty.State()
	damaged.Pending = map[string]*state.Operation{"nil": nil}
	faulty.machine.current.Store(&damaged)

	join := state.Command{Join: &state.Join{Node: "n2", Boot: 1, Incarnation: 1}}
	_, err := faulty.Propose(ctx, join)
	if _, is := errors.AsType[*panics.Error](err); !is || faulty.State() != &damaged || len(faulty.machine.defects.faults()) != 1 {
		t.Fatalf("the member proposes a command on which it panics: %v", err)
	}
	out, err := sound.Propose(ctx, join)
	if err != nil || out.Refused != nil {
		t.Fatal(err, out.Refused)
	}
	if err := faulty.Sync(ctx); err == nil || !strings.Contains(err.Error(), "(join)") {
		t.Fatalf("a held member claims to be up to date: %v", err)
	}

	for _, d := range []*Daemon{faulty, sound} {
		loops.Go(func() { d.runRepairs(ctx) })
	}
	for _, d := range []*Daemon{faulty, sound} {
		if err := d.machine.Await(ctx, func(s *state.State) bool { return s.Repairs.Last != nil }); err != nil {
			t.Fatal(err)
		}
		s := d.State()
		if r := s.Repairs; r.Held != nil || r.Last.Skipped || r.Last.Entry.Index != out.Index || s.Nodes["n2"] == nil {
			t.Errorf("%s has the nodes %v after the repair %+v", d.name, s.Nodes, r.Last)
		}
		if found := health.Ailments(s, time.Now()); !found.Has(health.EntryRepaired) {
			t.Errorf("%s reports %v", d.name, found)
		}
	}
}

func TestPanicInEventsDoesNotStopTheState(t *testing.T) {
	m, s := newMachine(hclog.NewNullLogger()), state.New()
	s.Fencing["nil"] = nil // the history dereferences it
	m.current.Store(s)
	m.Apply(core.Entry{Index: 5, Data: []byte("not a command")})
	if faults := m.defects.faults(); m.State().Index != 5 || len(faults) != 1 {
		t.Errorf("the state is at index %d, with the faults %v", m.State().Index, faults)
	}
}

func TestLoopIsRestartedAfterAPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &defects{log: hclog.NewNullLogger()}
		var runs []context.Context
		d.supervise(t.Context(), func(ctx context.Context) {
			if runs = append(runs, ctx); len(runs) == 1 {
				panic("a bug")
			}
		})
		if len(runs) != 2 || runs[0].Err() == nil || runs[1].Err() != nil {
			t.Errorf("the runs have the contexts %v", runs)
		}
		if faults := d.faults(); len(faults) != 1 || !strings.Contains(faults[0].Text, "a bug") {
			t.Errorf("the faults are %v", faults)
		}
		time.Sleep(defectLife + time.Second) // virtual time
		if faults := d.faults(); faults != nil {
			t.Errorf("the faults %v never clear", faults)
		}
	})
}
