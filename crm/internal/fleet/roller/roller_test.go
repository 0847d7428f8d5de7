package roller

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// bench is a cluster without resources, led by n1. The simulator and the test hosts have some.
type bench struct {
	t *testing.T
	preview.World
	st     *state.State
	roller Roller
}

func newBench(t *testing.T, spec roll.Spec, nodes ...string) *bench {
	b := &bench{t: t, st: state.New(), World: preview.World{Now: time.Unix(1_800_000_000, 0), Cluster: apitypes.Cluster{Leader: "n1", Quorum: true}}}
	for _, name := range nodes {
		b.Cluster.Members = append(b.Cluster.Members, apitypes.Member{Name: name, Voter: true, State: "up", Incarnation: 1})
		b.do(state.Command{Join: &state.Join{Node: name, Boot: 1, Incarnation: 1}})
	}
	spec.AtOnce = max(spec.AtOnce, 1)
	b.do(state.Command{StartRoll: &state.StartRoll{Spec: spec, Nodes: nodes}})
	return b
}

func (b *bench) do(c state.Command) {
	b.t.Helper()
	var err error
	if b.st, err = lookup.Imagine(b.st, c, b.Now); err != nil {
		b.t.Fatal(err)
	}
}

// after lets time pass, and takes all steps that are due before and after that.
func (b *bench) after(d time.Duration) {
	b.t.Helper()
	for _, pass := range []time.Duration{0, d} {
		b.Now = b.Now.Add(pass)
		for cmd := new(state.Command); cmd != nil; {
			if b.roller, cmd = b.roller.Step(b.st, b.World, nil); cmd != nil {
				b.do(*cmd)
			}
		}
	}
}

func (b *bench) want(step roll.Step, nodes ...string) {
	b.t.Helper()
	if got := b.st.Roll.In(step); !slices.Equal(got, nodes) {
		b.t.Fatalf("%v are %s, not %v: %+v", got, step, nodes, b.st.Roll)
	}
}

func (b *bench) ends(node string, result jobstate.Result) {
	b.t.Helper()
	b.do(state.Command{ReportRoll: &state.ReportRoll{Report: jobstate.Report{Node: node, Incarnation: 1, Token: b.st.Roll.Turn(node).Token, End: jobstate.End{Result: result}}}})
}

var upgrade = roll.Spec{Command: []string{"upgrade"}, Drain: true, Settle: 30 * time.Second}

func TestANewLeaderSettlesAnew(t *testing.T) {
	b := newBench(t, upgrade, "n1", "n2", "n3")
	b.after(0)
	b.ends("n2", jobstate.OK)
	b.after(29 * time.Second)
	b.roller, b.Cluster.Leader = Roller{}, "n3"
	b.after(29 * time.Second)
	b.want(roll.Checking, "n2")
	b.after(time.Second)
	b.want(roll.Running, "n1") // the leader of the hour is last
}

func TestAWaveKeepsTheMajority(t *testing.T) {
	b := newBench(t, roll.Spec{AtOnce: 4, Force: true}, "n1", "n2", "n3", "n4", "n5")
	b.after(0)
	b.want(roll.Running, "n2", "n3")
}

func TestASuspendedVoteIsMissing(t *testing.T) {
	for _, suspended := range []bool{true, false} { // or not given yet
		b := newBench(t, upgrade, "n1", "n2", "n3")
		b.Cluster.Alone, b.Cluster.Members[2].Voter, b.Cluster.Members[2].Rests = apitypes.AloneReady, false, suspended
		b.after(time.Hour)
		if b.want(roll.Running); b.st.Roll.Waits == "" || b.st.Roll.Stopped != "" {
			t.Errorf("it does not wait: %+v", b.st.Roll)
		}
	}
}

func TestOneOfTwoMustBeAbleToGoOnAlone(t *testing.T) {
	b := newBench(t, upgrade, "n1", "n2")
	b.after(time.Minute)
	b.want(roll.Running)
	b.Cluster.Alone = apitypes.AloneReady
	b.after(0)
	b.want(roll.Running, "n2")
}

func TestARebootHasATimeAndALimit(t *testing.T) {
	b := newBench(t, roll.Spec{Drain: true, NotBefore: 1_800_000_060_000}, "n1", "n2", "n3")
	b.after(59 * time.Second)
	b.want(roll.Running)
	b.after(time.Second)
	b.ends("n2", jobstate.OK)
	if b.after(Limit); b.st.Roll.Stopped != "" {
		t.Fatal(b.st.Roll.Stopped)
	}
	if b.after(time.Second); b.st.Roll.Turn("n2").Failed == "" || !b.st.InStandby("n2") {
		t.Errorf("n2 has not failed, or is online: %+v", b.st.Roll)
	}
}

func TestAStoppedRollGivesItsNodeBack(t *testing.T) {
	b := newBench(t, upgrade, "n1", "n2", "n3")
	b.after(0)
	b.do(state.Command{Lost: &state.Lost{Node: "n3", Boot: 1}})
	b.ends("n2", jobstate.OK)
	b.after(time.Hour)
	if b.want(roll.Queued, "n1", "n3"); b.st.Roll.Stopped == "" || b.st.InStandby("n2") {
		t.Errorf("it has not stopped, or keeps n2 from the recovery: %+v", b.st.Roll)
	}
}

func TestAnOperatorTakesTheStandbyOver(t *testing.T) {
	b := newBench(t, upgrade, "n1", "n2", "n3")
	if b.after(0); !b.st.InStandby("n2") || b.st.Saved().InStandby("n2") {
		t.Error("the roll's standby is missing, or in a backup")
	}
	b.do(state.Command{SetNode: &state.SetNode{Node: "n2", Standby: new(true)}})
	b.ends("n2", jobstate.OK)
	b.after(time.Minute)
	if b.want(roll.Done, "n2"); !b.st.InStandby("n2") {
		t.Error("the roll has ended an operator's standby")
	}
}

func TestOnlyWhatNeverBeganRunsAgain(t *testing.T) {
	for result, step := range map[jobstate.Result]roll.Step{jobstate.Unstartable: roll.Running, jobstate.Failed: roll.Checking, jobstate.Interrupted: roll.Checking} {
		b := newBench(t, upgrade, "n1", "n2", "n3")
		b.after(0)
		b.ends("n2", result)
		b.after(0)
		b.do(state.Command{SteerRoll: &state.SteerRoll{Roll: 1}})
		b.after(0)
		b.want(step, "n2")
	}
}

func TestACommandWaitsForMaintenance(t *testing.T) {
	for _, maintenance := range []func(on bool) state.Command{
		func(on bool) state.Command { return state.Command{SetCluster: &state.SetCluster{Maintenance: &on}} },
		func(on bool) state.Command {
			return state.Command{SetNode: &state.SetNode{Node: "n2", Maintenance: &on}}
		},
	} {
		b := newBench(t, roll.Spec{Command: upgrade.Command}, "n1", "n2", "n3")
		b.do(maintenance(true))
		b.after(time.Hour)
		b.want(roll.Queued, "n1", "n2", "n3")
		b.do(maintenance(false))
		b.after(0)
		b.want(roll.Running, "n2")

		forced := newBench(t, roll.Spec{Command: upgrade.Command, Force: true}, "n1", "n2", "n3")
		forced.do(maintenance(true))
		forced.after(0)
		forced.want(roll.Running, "n2")
	}
}

func TestWhatHasLostItsTicketIsNotMissed(t *testing.T) {
	b := newBench(t, upgrade, "n1", "n2")
	b.do(state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{
		Resources:   []policy.Resource{{ID: "app", Kind: policy.Primitive, Class: "systemd", Type: "app"}},
		Constraints: []policy.Constraint{{Ticket: &policy.Ticket{ID: "needs", Ticket: "main", Resource: "app"}}},
	}}})
	for granted, want := range map[bool]string{true: "app runs nowhere", false: ""} {
		b.do(state.Command{SetTicket: &state.SetTicket{Name: "main", Granted: &granted}})
		d, err := b.Decide(b.st)
		if err != nil {
			t.Fatal(err)
		}
		j := &judge{World: b.World, st: b.st, decision: d}
		if got := j.whyMissing(roll.Baseline{Ran: map[string][]string{"app": {"n1"}}}, nil); got != want {
			t.Errorf("granted %t: got %q, want %q", granted, got, want)
		}
	}
}
