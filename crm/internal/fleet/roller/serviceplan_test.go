package roller

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestTheEndOfAMaintenancePlansTheWaitingRestart(t *testing.T) {
	b := newBench(t, roll.Spec{}, "n1", "n2")
	b.do(state.Command{SteerRoll: &state.SteerRoll{Roll: b.st.Roll.ID, Abort: true}})
	doc, problems := config.Decode(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(`
options { fencing-enabled = false }
resource "systemd" "web" {
  unit = "web.service"
  clone {}
}
resource "vip" "front" {
  ip    = "10.0.0.1"
  with  = [web]
  after = [web]
}`)}), config.Options{NoLints: true})
	if problems.HasErrors() {
		t.Fatal(problems)
	}
	b.do(state.Command{SetConfig: &state.SetConfig{Policy: doc.Policy}})
	b.settle()
	start := &state.StartRoll{Spec: ServiceDefaults(), Nodes: []string{"n1", "n2"}}
	start.Restart = "web-clone"
	b.do(state.Command{StartRoll: start})
	b.do(state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
	waiting := b.st
	b.do(state.Command{SetCluster: &state.SetCluster{Maintenance: new(false)}})
	if got, want := fmt.Sprint(PlanRollout(waiting, b.st, b.World)), "[n2: restart web n1: move front away, restart web]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if turns := PlanRollout(b.st, b.st, b.World); len(turns) > 0 {
		t.Errorf("an unrelated change plans %v", turns)
	}
}

// commitProxy configures a clone whose parameters are rolled out.
func (b *bench) commitProxy(version string) {
	doc, problems := config.Decode(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(`
options { fencing-enabled = false }
resource "ocf:test:proxy" "proxy" {
  version = "` + version + `"
  clone { rolling-update = true }
}`)}), config.Options{NoLints: true})
	if problems.HasErrors() {
		b.t.Fatal(problems)
	}
	b.do(state.Command{Log: state.RolloutFormat, SetConfig: &state.SetConfig{Base: b.st.Config.Version, Policy: doc.Policy}})
}

// settle lets all planned actions succeed.
func (b *bench) settle() {
	for range 2 { // probes, then starts
		d, err := b.Decide(b.st)
		if err != nil {
			b.t.Fatal(err)
		}
		b.st = state.Accomplished(b.st, d.Plan.Actions)
	}
}

// newRollout has a change of the proxy pending.
func newRollout(t *testing.T) *bench {
	b := newBench(t, roll.Spec{}, "n1", "n2")
	b.do(state.Command{SteerRoll: &state.SteerRoll{Roll: b.st.Roll.ID, Abort: true}})
	b.commitProxy("1")
	b.settle()
	b.commitProxy("2")
	return b
}

func TestARolloutWaitsForAnInstanceThatCanTestIt(t *testing.T) {
	b := newRollout(t)
	b.do(state.Command{SetNode: &state.SetNode{Node: "n1", Also: "n2", Standby: new(true)}})
	if b.settle(); NextRollout(b.st, b.World) != nil {
		t.Error("a rollout begins while all nodes are in standby")
	}
	b.do(state.Command{SetNode: &state.SetNode{Node: "n2", Standby: new(false)}})
	if b.settle(); NextRollout(b.st, b.World) == nil {
		t.Error("the rollout does not begin when an instance runs again")
	}
}

func TestALateFailureOnAnUpdatedNodeStopsTheRollout(t *testing.T) {
	for _, x := range []struct {
		next      []roll.Step // the steps of n1 until the proxy fails on n2
		corrected bool
		want      string
	}{
		{nil, false, "proxy failed on n2: crashed"},
		{[]roll.Step{roll.Draining}, false, "proxy failed on n2: crashed"},
		{[]roll.Step{roll.Draining, roll.Running, roll.Restarting}, false, "proxy failed on n2: crashed"},
		{nil, true, ""},
	} {
		b := newRollout(t)
		b.do(state.Command{StartRoll: NextRollout(b.st, b.World)})
		advanceTo := func(node string, steps ...roll.Step) {
			for _, to := range steps {
				step := advance(to, node)
				step.Service, step.Seen, step.Work = true, b.st.Index, &roll.Work{Parameters: []string{"proxy"}, Watch: []string{"proxy"}}
				b.do(state.Command{StepRoll: &step})
			}
		}
		advanceTo("n2", roll.Draining, roll.Running, roll.Restarting, roll.Checking, roll.Returning, roll.Done)
		advanceTo("n1", x.next...)
		if x.corrected {
			b.commitProxy("3")
		}
		b.st.Nodes["n2"].Failures = map[string]state.Failure{"proxy#monitor_10000": {Count: 1, Last: b.Now.Unix(), Reason: "crashed"}}
		if _, cmd := b.roller.Step(b.st, b.World, nil); cmd != nil {
			b.do(*cmd)
		}
		if r := b.st.ServiceRoll; r.Stopped != x.want {
			t.Errorf("%+v: %+v", x, r)
		}
	}
}
