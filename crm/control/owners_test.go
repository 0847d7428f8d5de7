package control

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/policy"
)

func with(r policy.Resource, name, value string) policy.Resource {
	r.Params = []policy.NVSet{{Pairs: []policy.Pair{{Name: name, Value: value}}}}
	return r
}

func unmanaged(r policy.Resource) policy.Resource {
	r.Meta = []policy.NVSet{{Pairs: []policy.Pair{{Name: "is-managed", Value: "false"}}}}
	return r
}

// TestFormerOwnerLetsGoFirst: what a change gives to another resource is stopped where it
// is before that one starts with it, in whatever order the actions are carried out.
func TestFormerOwnerLetsGoFirst(t *testing.T) {
	ip := func(id, address string) policy.Resource { return with(dummy(id), "ip", address) }
	for _, c := range []struct {
		what      string
		old, next *policy.Config
		before    []string // pairs: the first one comes before the second one
		never     string
	}{
		{"to a new one", configOf(nil, ip("a", "10.0.0.1")), configOf(nil, ip("a", "10.0.0.2"), ip("b", "10.0.0.1/24")), []string{"stop a", "start b"}, ""},
		{
			"exchanged", configOf(nil, ip("a", "10.0.0.1"), ip("b", "10.0.0.2")), configOf(nil, ip("a", "10.0.0.2"), ip("b", "10.0.0.1")),
			[]string{"stop a", "start b", "stop b", "start a"},
			"",
		},
		{
			"passed on, one standing on the other", configOf([]policy.Constraint{thenStart("a", "b")}, ip("a", "10.0.0.1"), ip("b", "10.0.0.2")),
			configOf([]policy.Constraint{thenStart("a", "b")}, ip("a", "10.0.0.2"), ip("b", "10.0.0.3")),
			[]string{"stop b", "stop a", "stop b", "start a", "start a", "start b"},
			"",
		},
		{"from one that is removed", configOf(nil, ip("a", "10.0.0.1"), ip("b", "10.0.0.2")), configOf(nil, ip("b", "10.0.0.1")), []string{"stop a", "start b"}, ""},
		{
			"a disk", configOf(nil, with(dummy("a"), "device", "/dev/x")), configOf(nil, with(dummy("a"), "device", "/dev/y"), with(dummy("b"), "device", "/dev//x")),
			[]string{"stop a", "start b"},
			"",
		},
		{
			"a unit", configOf(nil, with(dummy("a"), "unit", "nginx")), configOf(nil, with(dummy("a"), "unit", "apache2"), with(dummy("b"), "unit", "nginx.service")),
			[]string{"stop a", "start b"},
			"",
		},
		{
			"from one that nobody may touch", configOf(nil, ip("a", "10.0.0.1")), configOf(nil, unmanaged(ip("a", "10.0.0.2")), ip("b", "10.0.0.1"), ip("c", "10.0.0.3")),
			[]string{"start a", "start c"},
			"start b",
		},
	} {
		t.Run(c.what, func(t *testing.T) {
			for _, pick := range []func(int) int{first, func(n int) int { return n - 1 }, func(n int) int { return n / 2 }} {
				g := newGround(t, "n1", "n2")
				g.set(c.old)
				g.settle(first)
				g.set(c.next)
				g.settle(pick)
				done := strings.Join(g.trace, "\n")
				for i := 0; i < len(c.before); i += 2 {
					one, other := strings.LastIndex(done, c.before[i]+" "), strings.LastIndex(done, c.before[i+1]+" ")
					if one < 0 || other < one {
						t.Errorf("%s is not before %s:\n%s", c.before[i], c.before[i+1], done)
					}
				}
				if c.never != "" && strings.Contains(done, c.never+" ") {
					t.Errorf("%s:\n%s", c.never, done)
				}
			}
		})
	}
}

// TestMoveWaitsForNobody: two resources that share a path and move together do not wait
// for each other.
func TestMoveWaitsForNobody(t *testing.T) {
	g := newGround(t, "n1", "n2")
	a, b := with(dummy("a"), "config", "/etc/x"), with(dummy("b"), "config", "/etc/x")
	c := configOf(nil, a, b)
	g.set(c)
	g.settle(first)
	next := *c
	next.Constraints = []policy.Constraint{}
	for _, name := range []string{"a", "b"} {
		next.Constraints = append(next.Constraints, policy.Constraint{Location: &policy.Location{ID: "l" + name, Resource: name, Node: "n1", Score: "-INFINITY"}})
	}
	g.set(&next)
	d, err := decide.Decide(g.s, g.now, "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	for _, act := range d.Plan.Actions {
		if act.Task == policy.TaskStart && len(act.After) > 0 {
			for _, id := range act.After {
				if strings.HasPrefix(id, "a") != strings.HasPrefix(act.ID, "a") {
					t.Errorf("%s waits for %s", act.ID, id)
				}
			}
		}
	}
}
