package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// drops has a node tell that its firewall drops the clients of a resource, or with "" of none.
func (w *world) drops(node, rsc string) {
	text := ""
	if rsc != "" {
		text = `[{"text":"it drops","stops":["` + rsc + `"]}]`
	}
	w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: fault.ObjectionsAttribute, Value: text}})
	w.run(10 * time.Second)
}

func (w *world) setStandby(node string, on bool) {
	w.apply(state.Command{By: "root", SetNode: &state.SetNode{Node: node, Standby: &on}})
	w.run(10 * time.Second)
}

// awayFromAnUnfitHome has the group g run elsewhere than on n2, which it prefers and which drops the clients of a.
func awayFromAnUnfitHome(t *testing.T) (w *world, there string) {
	w = three(t, 5, preferring("g", "n2"))
	w.setStandby("n2", true)
	there = w.on("a")
	w.drops("n2", "a")
	if w.setStandby("n2", false); w.on("a") != there || w.on("b") != there {
		w.fail("a is on %q and b on %q, want %s", w.on("a"), w.on("b"), there)
	}
	return w, there
}

func TestAVirtualServerReturnsOnlyToAMendedFirewall(t *testing.T) {
	w, _ := awayFromAnUnfitHome(t)
	d, err := decide.Decide(w.s, w.now, "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	told := []policy.Reason{{Rule: "location", Object: "clients-dropped-a-on-n2"}}
	if d.TellExposed(told); !strings.Contains(told[0].Text, "a would not work on n2: it drops") {
		t.Errorf("the reason is %+v", told)
	}
	if w.drops("n2", ""); w.on("a") != "n2" {
		w.fail("a is on %q", w.on("a"))
	}
}

func TestAVirtualServerAwaitsItsProbeOnThePreferredNode(t *testing.T) {
	c := preferring("g", "n2")
	c.Resources[1].Children[0].Type = state.VirtualServerType
	w := newWorld(t, 5, c, "n1", "n2", "n3")
	w.run(20 * time.Second)
	w.setStandby("n2", true)
	there := w.on("b")
	w.hosts["n2"].agent.Script("a", agents.Monitor, fake.Answer{Delay: 15 * time.Second, Code: agents.NotRunning})
	w.apply(state.Command{By: "root", Cleanup: &state.Cleanup{Resource: "a", Node: "n2", Forget: true}})
	if w.setStandby("n2", false); w.on("b") != there {
		w.fail("the address is on %q while the probe runs", w.on("b"))
	}
	if w.run(15 * time.Second); w.on("b") != "n2" {
		w.fail("the address is on %q after the probe", w.on("b"))
	}
}

func TestAnUnfitDirectorIsTheLastChoice(t *testing.T) {
	w, there := awayFromAnUnfitHome(t)
	w.setStandby(there, true)
	if now := w.on("a"); slices.Contains([]string{"", "n2", there}, now) {
		w.fail("a is on %q while a fit node is left", now)
	}
	if w.setStandby(w.on("a"), true); w.on("a") != "n2" {
		w.fail("a is on %q while only n2 is left", w.on("a"))
	}
}

func TestAForcedMoveReachesAnUnfitDirector(t *testing.T) {
	for name, move := range map[string]func(until int64) state.Command{
		"once": func(until int64) state.Command {
			return state.Command{StartMove: &state.Move{Resource: "g", Node: "n2", Until: until}}
		},
		"with a lifetime": func(until int64) state.Command {
			return state.Command{AddRule: &state.ManualRule{ID: "pin", Resource: "g", Node: "n2", Score: "INFINITY", Expires: until}}
		},
	} {
		w, _ := awayFromAnUnfitHome(t)
		w.apply(move(w.now.Add(time.Hour).Unix()))
		if w.run(time.Minute); w.on("a") != "n2" {
			w.fail("%s: a is on %q", name, w.on("a"))
		}
	}
}

func TestADirectorThatServesNobodyIsLeft(t *testing.T) {
	c := preferring("g", "n2")
	for i := range c.Resources[1].Children {
		c.Resources[1].Children[i].Type = state.VirtualServerType
	}
	w := three(t, 5, c)
	ends := func(list string, nodes ...string) {
		for _, node := range nodes {
			text := `[{"text":"it drops","stops":["a","b"],"ends":[` + list + `]}]`
			w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: fault.ObjectionsAttribute, Value: text}})
		}
		w.run(10 * time.Second)
	}
	if ends(`"a"`, "n2"); w.on("a") != "n2" {
		w.fail("the group has left while b serves")
	}
	if ends(`"a","b"`, "n1", "n3", "n2"); w.on("a") != "n2" {
		w.fail("the group is on %q while no node is better", w.on("a"))
	}
	if w.drops("n3", ""); w.on("a") != "n3" || w.on("b") != "n3" {
		w.fail("a is on %q and b on %q while n3 is fit", w.on("a"), w.on("b"))
	}
}

// A director that drops only some clients stays, and so does what a new virtual server is tied to.
func TestAFirewallThatDropsSomeClientsMovesNothingAway(t *testing.T) {
	c := cluster()
	c.ResourceDefaults = nil
	w := three(t, 5, c)
	there := w.on("a")
	if w.drops(there, "a"); w.on("a") != there {
		w.fail("a has left %s", there)
	}
	w.drops(there, "port")
	next := cluster()
	next.ResourceDefaults, next.Resources = nil, append(next.Resources, primitive("port"))
	next.Constraints = []policy.Constraint{{Colocation: &policy.Colocation{ID: "tied", Resource: "port", With: "g", Score: "INFINITY"}}}
	w.apply(state.Command{By: "root", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: next}})
	if w.run(10 * time.Second); w.on("a") != there || w.on("port") != there {
		w.fail("a is on %q and port on %q, want %s", w.on("a"), w.on("port"), there)
	}
}

// lacksSecret has nodes report that they lack a secret for a resource, or with "" that they lack nothing.
func (w *world) lacksSecret(format uint64, rsc string, nodes ...string) {
	var faults fault.List
	if rsc != "" {
		faults = fault.List{{Code: fault.SecretMissing, Resource: rsc, Text: "it has no secret"}}
	}
	for _, node := range nodes {
		for _, c := range w.s.ReportFaults(node, faults, format) {
			w.apply(c)
		}
	}
	w.run(10 * time.Second)
}

func TestAMissingSecretSteersAFailover(t *testing.T) {
	for _, format := range []uint64{8, 9} {
		c := preferring("g", "n2")
		c.Constraints = append(c.Constraints, policy.Constraint{Location: &policy.Location{ID: "next", Resource: "g", Node: "n1", Score: "5000"}})
		w := three(t, 5, c)
		w.lacksSecret(format, "b", "n1")

		standby := *w.s
		standby.Settings.Nodes = map[string]state.NodeSetting{"n2": {Standby: true}}
		d, err := decide.Decide(&standby, w.now, "n1", true)
		if err != nil {
			t.Fatal(err)
		}
		want := policy.Reason{Rule: "unfit", Object: "b", Text: "b would fail to start on n1: it has no secret"}
		if start := d.Plan.Actions[place(d, "b_start_0")]; start.Node != "n3" || !slices.Contains(start.Reasons, want) {
			t.Errorf("format %d: b starts on %s for %+v", format, start.Node, start.Reasons)
		}

		if w.setStandby("n2", true); w.on("b") != "n3" {
			w.fail("format %d: b is on %q", format, w.on("b"))
		}
		if d, err = decide.Decide(w.s, w.now, "n1", true); err != nil {
			t.Fatal(err)
		}
		x, err := policy.Explain(d.Input, "g", "n1")
		if err != nil {
			t.Fatal(err)
		}
		if d.TellExposed(x.Nodes[0].Why); !slices.Contains(x.Nodes[0].Why, want) {
			t.Errorf("format %d: the explanation is %+v", format, x.Nodes[0])
		}
		if w.lacksSecret(format, "", "n1"); w.on("b") != "n1" {
			w.fail("format %d: b is on %q after n1 has its secret", format, w.on("b"))
		}
	}
}

func TestAMissingSecretStopsNothingButSteersARecovery(t *testing.T) {
	w := three(t, 5, preferring("d", "n2"))
	if w.lacksSecret(9, "d", "n2"); w.on("d") != "n2" {
		w.fail("d has left for %q while it was healthy", w.on("d"))
	}
	w.breakResource(w.hosts["n2"], "d")
	if w.run(20 * time.Second); w.on("d") == "n2" || w.on("d") == "" {
		w.fail("d is on %q after its failure", w.on("d"))
	}
}

func TestAnUnfitNodeIsBetterThanNone(t *testing.T) {
	w := three(t, 5, preferring("d", "n2"))
	w.lacksSecret(9, "d", "n1", "n2", "n3")
	if w.setStandby("n2", true); w.on("d") == "" {
		w.fail("d runs nowhere")
	}
}

func TestAResourceWithoutAFitNodeKeepsNoOtherFromOne(t *testing.T) {
	c := preferring("g", "n2")
	c.Constraints = append(c.Constraints,
		policy.Constraint{Location: &policy.Location{ID: "next", Resource: "g", Node: "n1", Score: "5000"}},
		policy.Constraint{Location: &policy.Location{ID: "d-home", Resource: "d", Node: "n2", Score: "5000"}})
	w := three(t, 5, c)
	w.lacksSecret(9, "d", "n3")
	w.apply(w.s.ReportFaults("n1", fault.List{{Code: fault.CannotStart, Resource: "a"}, {Code: fault.CannotStart, Resource: "d"}}, 9)[0])
	if w.setStandby("n2", true); w.on("a") != "n3" || w.on("d") == "" {
		w.fail("a is on %q and d on %q", w.on("a"), w.on("d"))
	}
}
