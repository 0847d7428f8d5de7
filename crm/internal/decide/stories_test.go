package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestStories plays the stories in testdata. A part NAME.hcl is a piece of configuration; those in pieces.txtar are
// shared. Any other part is a list of [events], followed by a part "decision" with the result. The events of a part
// whose name begins with "given" come before those of the stories after it.
func TestStories(t *testing.T) {
	golden.Archives(t, "testdata/*.txt", func(t *testing.T, archive *txtar.Archive) {
		var out []txtar.File
		pieces, given := sharedPieces(), ""
		for _, part := range archive.Files {
			name, isPiece := strings.CutSuffix(part.Name, ".hcl")
			switch {
			case name == "decision":
			case isPiece:
				pieces[name], out = string(part.Data), append(out, part)
			case strings.HasPrefix(name, "given"):
				given, out = string(part.Data), append(out, part)
			default:
				t.Log(name)
				c := newCluster(t, pieces)
				c.play(given + string(part.Data))
				if len(c.shown) == 0 {
					c.shown = []string{"plan"}
				}
				out = append(out, part, txtar.File{Name: "decision", Data: []byte(c.show(c.decide(), c.shown...))})
			}
		}
		archive.Files = out
	})
}

func sharedPieces() map[string]string {
	pieces := map[string]string{}
	for _, part := range must(txtar.ParseFile("testdata/pieces.txtar")).Files {
		pieces[strings.TrimSuffix(part.Name, ".hcl")] = string(part.Data)
	}
	return pieces
}

// report collects the lines that views write about a decision.
type report struct {
	*cluster
	d *Decision
	strings.Builder
}

// views are what the event "show" can ask for, as VIEW or VIEW:ARGUMENT. The default is the plan.
var views = map[string]func(r *report, argument string){
	"plan": func(r *report, _ string) { r.plan(r.d) },
	"foresee": func(r *report, _ string) {
		for i, d := range must(Foresee(r.s, r.now, r.leader, !r.noQuorum, r.needed...)) {
			r.say("decision", i+1)
			r.plan(d)
		}
	},
	"exposure": func(r *report, _ string) {
		nodes := mapkeys.Sorted(r.s.Nodes)
		for _, e := range r.d.Exposed(nodes) {
			r.list("exposed:", e.Nodes)
			r.say(" ", e.Text)
		}
		for _, e := range r.d.NotYetProtected(nodes) {
			r.say("not yet protected:", e.Nodes, "by", e.Devices)
		}
		r.list("exposed afterwards:", r.d.ExposedAfter(nodes))
		r.list("without a usable device:", slices.DeleteFunc(nodes, func(node string) bool { return HasUsableDevice(r.s, node) }))
		r.list("standing by:", slices.DeleteFunc(r.resources(), func(name string) bool { return !r.d.StandsBy(name) }))
		if why := FencingSuspended(r.s); why != "" {
			r.say("fencing is suspended:", why)
		}
	},
	"queue": func(r *report, _ string) {
		rate := FenceRateOf(r.s)
		r.say(rate.Nodes, "nodes every", rate.Interval, FenceQueue(r.s, r.d.Plan, func(node string) bool { return slices.Contains(r.silent, node) }))
	},
	"users": func(r *report, ticket string) {
		for _, u := range TicketUsers(r.s, r.d, ticket) {
			r.say(map[bool]string{true: "stuck user:", false: "user:"}[u.Stuck], u.Text)
		}
	},
	"remaining": func(r *report, node string) {
		r.list("remaining:", r.d.Remaining(node))
		r.list("left alone:", slices.DeleteFunc(r.resources(), func(name string) bool { return !r.d.OnlyLeftAlone().LeavesAlone(name, node) }))
	},
	"retries": func(r *report, _ string) {
		r.say("awaiting a retry:", mapkeys.Sorted(AwaitingRetry(r.d.Plan, r.s)), "after the plan:", RetriedOn(r.d.Plan, r.s))
	},
	"turns": func(r *report, primitive string) {
		for _, node := range mapkeys.Sorted(r.s.Nodes) {
			r.list(node+" takes turns with:", TakingTurns(r.s, primitive, node))
			r.reasons(PassedOver(r.s, primitive, node))
		}
	},
	"pauses": func(r *report, primitive string) {
		r.say("a pause is cut short on", slices.DeleteFunc(mapkeys.Sorted(r.s.Nodes), func(node string) bool {
			return !r.d.CutsShort(Pause{Resource: primitive, Node: node})
		}))
	},
	"conflicts": func(r *report, resource string) {
		conflicts := Conflicts(r.d)
		for _, score := range []int{1000000, -1000000, 1000000} {
			byNode := conflicts(jobstate.Tie{Name: resource, Score: score})
			for _, node := range mapkeys.Sorted(byNode) {
				r.say("a job with the score", score, "conflicts with", byNode[node].ID)
			}
		}
	},
	"related": func(r *report, resource string) {
		r.say("related:", mapkeys.Sorted(Related(r.s, resource)))
		relations, dependents := &Relations{Capacity: true, Positive: true}, map[string]bool{}
		r.say("together or sharing capacity:", slices.DeleteFunc(r.resources(), func(name string) bool { return relations.Of(r.s, name) != relations.Of(r.s, resource) }))
		relations.Dependence(r.s).Mark(dependents, resource)
		r.say("dependents:", mapkeys.Sorted(dependents))
	},
}

func (c *cluster) show(d *Decision, names ...string) string {
	r := &report{cluster: c, d: d}
	for _, word := range names {
		name, argument, _ := strings.Cut(word, ":")
		views[name](r, argument)
	}
	return r.String()
}

func (r *report) say(words ...any) { fmt.Fprintln(r, words...) }

func (r *report) list(head string, items []string) {
	if len(items) > 0 {
		r.say(head, strings.Join(items, ", "))
	}
}

func (r *report) resources() []string { return mapkeys.Sorted(TopsOf(r.d.Input.Config)) }

// ownRules are those of the reasons that this package adds to actions. The engine's reasons have stories in package policy.
var ownRules = []string{"unfit", "unprotected", "reaches", "firewall", "recovering", "promotion", ruleFailedTooOften, RuleUntried, RuleRemoved}

// plan shows each action as "ready", "later" or "held". The placement is the engine's, as if no action were held.
func (r *report) plan(d *Decision) {
	var steps []golden.Step
	var visible []policy.Action
	for _, a := range d.Plan.Actions {
		steps = append(steps, golden.Step{ID: a.ID, After: a.After, Hidden: a.Kind == policy.PseudoAction})
		if a.Kind != policy.PseudoAction {
			visible = append(visible, a)
		}
	}
	for i, line := range golden.Steps(steps) {
		a, when := visible[i], "later"
		if d.held[a.ID] {
			when = "held"
		}
		if slices.ContainsFunc(d.Ready, func(ready policy.Action) bool { return ready.ID == a.ID }) {
			when = "ready"
		}
		r.say(when, line)
		r.reasons(slices.DeleteFunc(slices.Clone(a.Reasons), func(why policy.Reason) bool { return !slices.Contains(ownRules, why.Rule) }))
	}
	var places []string
	for _, p := range d.Plan.Placement {
		places = append(places, strings.TrimSuffix(p.String(), " Started"))
	}
	slices.Sort(places)
	r.list("planned:", places)
	r.blocked("blocked:", d.Plan.Blocked)
	r.blocked("gated:", d.Gated)
	for _, x := range d.NotEmptied {
		r.say(x.Node, "is not emptied for", x.Resource+":", x.Why)
	}
	for _, f := range d.Flapping {
		r.say(f.Resource, "flaps on", f.Node+"; decide again at", d.Plan.RecheckAt.UTC().Format("15:04:05"))
	}
	if Evicts(d) {
		r.say("a resource leaves a node that is cut off")
	}
}

func (r *report) blocked(head string, list []policy.Blocked) {
	for _, b := range list {
		r.say(head, b.Task, cmp.Or(b.Resource, "node"), "on", cmp.Or(b.Node, "any node"))
		r.reasons(b.Reasons)
	}
}

func (r *report) reasons(list []policy.Reason) {
	for _, why := range list {
		if why.Rule == RuleSpared { // the cause and the way out are two messages
			why.Text = strings.Replace(why.Text, " (", "\n    (", 1)
		}
		r.say("  ["+why.Rule+"]", why.Text)
	}
}

// A caller that changes a plan gets the same ready actions from Draft and FindReady as from Decide.
func TestDraftAndFindReady(t *testing.T) {
	c := newCluster(t, sharedPieces())
	c.play("boot n1..n3; apply power web; step; doubt power n1; doubt power n2")
	d := must(Draft(c.s, c.now, c.leader, true))
	if len(d.Ready) > 0 {
		t.Errorf("a draft has ready actions: %v", d.Ready)
	}
	FindReady(d, c.s)
	if got, want := c.show(d, "plan"), c.show(must(Decide(c.s, c.now, c.leader, true)), "plan"); got != want || len(d.Ready) == 0 {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestRetriesElsewhere(t *testing.T) {
	var got []int
	for tries, last := 0, 0; tries < 320; tries++ {
		if RetriesElsewhere(tries, last) {
			got, last = append(got, tries), tries
		}
	}
	if want := []int{2, 4, 8, 16, 32, 64, 128, 218, 308}; !slices.Equal(got, want) {
		t.Errorf("the retries on all nodes are %v, want %v", got, want)
	}
}

func TestADecisionWithoutAPlanProtectsNoNode(t *testing.T) {
	if why := new(Decision).Unprotected("n1"); !strings.Contains(why, "no device can be selected to fence n1") {
		t.Errorf("got %q", why)
	}
}

func TestTellRemoved(t *testing.T) {
	reasons := []policy.Reason{{Rule: "target-role", Object: "old:1"}, {Rule: "target-role", Object: "web"}, {Rule: "failed", Object: "old"}}
	TellRemoved(reasons, []state.Remains{{Gone: []string{"old"}}})
	if got := golden.Fields(reasons); got != "[{Rule=removed Object=old:1 Text=old was removed from the configuration}, {Rule=target-role Object=web}, {Rule=failed Object=old}]" {
		t.Errorf("got %s", got)
	}
}
