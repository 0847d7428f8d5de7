package policy

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// TestPlansSettle: when a plan was carried out, nothing is left to do, or the plan
// says why not. Where it had to leave something out (it is blocked, not managed,
// or probes had to tell first), more plans may follow, but they come to an end.
//
// Resources stick to their nodes here: without that, every plan may balance the
// load anew.
func TestPlansSettle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawCluster(t) + "defaults resource-stickiness=1000\n"
		if halfMoved(text) || inACircle(text) {
			return
		}
		in, plan := decideText(t, text)
		story := []string{text, plan.String()}
		for range 4 {
			excused := saysWhyNot(plan)
			carryOut(in, plan)
			next, err := Decide(in)
			if err != nil {
				t.Fatal(err)
			}
			story = append(story, next.String())
			if !hasWork(next) {
				return
			}
			if !excused {
				t.Fatalf("a plan left work, and did not say why:\n%s", strings.Join(story, "\n---\n"))
			}
			plan = next
		}
		if !saysWhyNot(plan) {
			t.Fatalf("plan follows plan:\n%s", strings.Join(story, "\n---\n"))
		}
	})
}

// halfMoved finds migrations that were cut off, to a node that nobody has asked
// about the resource (or that knows a clone's instance by another number). The first plan lets a probe tell; if the node is fenced
// meanwhile, that is the answer, and the second plan acts on it.
func halfMoved(text string) bool {
	for _, m := range migrating.FindAllStringSubmatch(text, -1) {
		if strings.Contains(text, "unprobed "+m[1]+"\n") || strings.Contains(text, " "+m[1]+" promotable=") {
			return true
		}
	}
	return false
}

// inACircle finds colocations that lead back to where they began: the resource that is
// placed first chooses the node, and that is another one when all are active.
func inACircle(text string) bool {
	with := map[string][]string{}
	for _, m := range together.FindAllStringSubmatch(text, -1) {
		with[m[1]] = append(with[m[1]], m[2])
	}
	var leadsTo func(from, to string, steps int) bool
	leadsTo = func(from, to string, steps int) bool {
		return slices.ContainsFunc(with[from], func(x string) bool { return x == to || steps > 0 && leadsTo(x, to, steps-1) })
	}
	for x := range with {
		if leadsTo(x, x, len(with)) {
			return true
		}
	}
	return false
}

var together = regexp.MustCompile(`(?m)^colocation \S+ (\S+) with (\S+)`)

var migrating = regexp.MustCompile(`(?m)^(r\d+) on \S+ .*migrate_to`)

func hasWork(p *Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Kind != PseudoAction })
}

// saysWhyNot tells whether a plan names something that it leaves out.
func saysWhyNot(p *Plan) bool {
	return len(p.Blocked) > 0 ||
		slices.ContainsFunc(p.Placement, func(x Placement) bool { return x.Unmanaged || x.Blocked }) ||
		slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Task == TaskMonitor && a.IntervalMS == 0 })
}

// TestOrderOfNodes: the order in which nodes are listed makes no difference.
func TestOrderOfNodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawCluster(t)
		in, plan := decideText(t, text)
		if activeTwice(in.Config, plan) {
			return
		}
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "shuffle"), 0))
		r.Shuffle(len(in.Config.Nodes), func(i, j int) { n := in.Config.Nodes; n[i], n[j] = n[j], n[i] })
		r.Shuffle(len(in.Status.Nodes), func(i, j int) { n := in.Status.Nodes; n[i], n[j] = n[j], n[i] })
		other, err := Decide(in)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(outcome(plan), outcome(other)); diff != "" {
			t.Fatalf("another order of nodes, another outcome (-before +after):\n%s\n%s", diff, text)
		}
	})
}

// TestOrderOfResources: the order in which resources are listed makes no difference.
func TestOrderOfResources(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawCluster(t)
		in, err := parseFixture(text)
		if err != nil {
			t.Fatal(err)
		}
		for i := range in.Config.Resources {
			r := &in.Config.Resources[i]
			r.Meta = []NVSet{{ID: "first", Score: "INFINITY", Pairs: pairs("priority", strconv.Itoa(i))}, {ID: "rest", Pairs: allPairs(r.Meta)}}
		}
		plan, err := Decide(in)
		if err != nil {
			t.Fatal(err)
		}
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "shuffle"), 0))
		r.Shuffle(len(in.Config.Resources), func(i, j int) { n := in.Config.Resources; n[i], n[j] = n[j], n[i] })
		other, err := Decide(in)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(outcome(plan), outcome(other)); diff != "" {
			t.Fatalf("another order of resources, another outcome (-before +after):\n%s\n%s", diff, text)
		}
	})
}

// activeTwice tells whether a primitive, or a group, is on several nodes.
func activeTwice(c *Config, p *Plan) bool {
	top := map[string]string{}
	for _, r := range c.Resources {
		for _, child := range r.Children {
			if r.Kind == Group {
				top[child.ID] = r.ID
			}
		}
	}
	nodes := map[string]string{}
	for _, x := range p.Current {
		if x.Role == RoleStopped {
			continue
		}
		name := x.Resource
		if top[name] != "" {
			name = top[name]
		}
		if nodes[name] != "" && nodes[name] != x.Node {
			return true
		}
		nodes[name] = x.Node
	}
	return false
}

func allPairs(sets []NVSet) []Pair {
	var list []Pair
	for _, s := range sets {
		list = append(list, s.Pairs...)
	}
	return list
}

// outcome is what a plan leads to, without the numbers of clone instances.
func outcome(p *Plan) []string {
	var list []string
	for _, x := range p.Placement {
		if x.Role != RoleStopped {
			list = append(list, baseName(x.Resource)+" on "+x.Node+" "+string(x.Role))
		}
	}
	slices.Sort(list)
	return list
}
