package static

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/policy"
)

// generator draws a configuration in which one parameter, one meta-attribute and one option are set in many places.
type generator struct {
	t           *rapid.T
	rulesHold   bool // some rules may hold
	ids         int
	sets, pairs map[string][]string // the ids that a reference can name, by the name that they set
}

// The names under test, with their values. A plan shows the effect of each.
const (
	testedParam  = "port"
	testedMeta   = "requires"
	testedOption = "stop-all-resources"
)

var testedValues = map[string][]string{
	testedParam:  {"1", "2", "3", "4", "", "#default"},
	testedMeta:   {"fencing", "nothing", "fencing", "nothing", "#default"},
	testedOption: {"yes", "no", "true", "false", "#default"},
}

func (g *generator) oneIn(n int) bool { return rapid.IntRange(1, n).Draw(g.t, "chance") == n }

func (g *generator) pick(from ...string) string { return rapid.SampledFrom(from).Draw(g.t, "choice") }

func (g *generator) id() string {
	g.ids++
	return fmt.Sprint("id", g.ids)
}

func (g *generator) rule() policy.Rule {
	test := policy.Condition{Date: &policy.DateTest{ID: g.id(), Operation: "lt", End: "2000-01-01"}}
	if g.rulesHold && g.oneIn(2) {
		test.Date.End = "2100-01-01"
	} else if g.rulesHold && g.oneIn(2) {
		test = policy.Condition{Resource: &policy.ResourceTest{ID: g.id(), Class: new("ocf")}}
	}
	return policy.Rule{ID: g.id(), Conditions: []policy.Condition{test}}
}

func (g *generator) pair(name string) policy.Pair {
	if len(g.pairs[name]) > 0 && g.oneIn(6) {
		return policy.Pair{IDRef: g.pick(g.pairs[name]...), Name: g.pick("", name, "other")}
	}
	p := policy.Pair{ID: g.id(), Name: g.pick(name, name, name, "other"), Value: g.pick(testedValues[name]...), NoValue: g.oneIn(10)}
	g.pairs[name] = append(g.pairs[name], p.ID)
	return p
}

func (g *generator) list(name string) (sets []policy.NVSet) {
	for range rapid.IntRange(0, 3).Draw(g.t, "sets") {
		if len(g.sets[name]) > 0 && g.oneIn(6) {
			sets = append(sets, policy.NVSet{IDRef: g.pick(g.sets[name]...)})
			continue
		}
		set := policy.NVSet{ID: g.id(), Score: g.pick("", "", "0", "5", "-5", "2000000", "INFINITY", "-INFINITY")}
		if name == testedOption && !slices.Contains(g.sets[name], mainOptions) && g.oneIn(3) {
			set.ID = mainOptions
		}
		if g.oneIn(4) {
			set.Rules = []policy.Rule{g.rule()}
		}
		for range rapid.IntRange(1, 2).Draw(g.t, "pairs") {
			set.Pairs = append(set.Pairs, g.pair(name))
		}
		sets, g.sets[name] = append(sets, set), append(g.sets[name], set.ID)
	}
	return sets
}

func (g *generator) resource(kind policy.Kind, children ...policy.Resource) policy.Resource {
	r := policy.Resource{ID: g.id(), Kind: kind, Params: g.list(testedParam), Meta: g.list(testedMeta), Children: children}
	if kind == policy.Primitive && g.oneIn(2) {
		r.Template = "template"
	} else if len(children) == 0 {
		r.Class, r.Provider, r.Type = "ocf", "test", "Dummy"
	}
	return r
}

func (g *generator) config() *policy.Config {
	template := g.resource(policy.Template)
	template.ID = "template"
	primitive := func() policy.Resource { return g.resource(policy.Primitive) }
	return &policy.Config{
		Options:          append(g.list(testedOption), policy.NVSet{ID: "fencing", Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}),
		ResourceDefaults: g.list(testedMeta),
		Nodes:            []policy.Node{{ID: "n1", Name: "n1"}},
		Templates:        []policy.Resource{template},
		Resources: []policy.Resource{
			primitive(),
			g.resource(policy.Group, primitive()),
			g.resource(policy.Clone, g.resource(policy.Group, primitive(), primitive())),
		},
	}
}

// While no rule holds, the engine uses the text of an answer. Otherwise it uses a value that the answer allows.
func TestViewAgreesWithTheEngine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := &generator{t: t, rulesHold: rapid.Bool().Draw(t, "rules hold"), sets: map[string][]string{}, pairs: map[string][]string{}}
		c := g.config()
		node := policy.NodeState{ID: "n1", Name: "n1", InCCM: new("true"), Online: new("online"), Join: new("member"), Expected: new("member")}
		status := &policy.Status{Quorum: true, DC: "n1", Nodes: []policy.NodeState{node}}
		plan, err := policy.Decide(policy.Input{Now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Config: c, Status: status})
		if err != nil {
			t.Fatal(err)
		}
		check := func(subject string, a Answer, explainsPlan func(string) bool) {
			certain := !g.rulesHold || !a.Varies()
			if certain && !explainsPlan(a.Text) || !a.May(explainsPlan) {
				t.Fatalf("%s: the engine disagrees with %+v", subject, a)
			}
		}
		view, probes, starts := Read(c), 0, false
		for _, action := range plan.Actions {
			starts = starts || action.Task == policy.TaskStart
			if action.Kind != policy.ResourceAction || action.Task != policy.TaskMonitor {
				continue
			}
			probes++
			name, _, _ := strings.Cut(action.Resource, ":")
			r := view.Resource(name)
			check("parameter of "+name, view.Param(r, testedParam), func(value string) bool { return value == action.Params[testedParam] })
			check("meta-attribute of "+name, view.Meta(r, testedMeta), func(value string) bool { return (value == "fencing") == action.Protected })
		}
		if probes != 4 {
			t.Fatalf("the plan probes %d of 4 primitives", probes)
		}
		check("option", view.Option(testedOption), func(value string) bool { return policy.IsTrue(value) != starts })
	})
}

func TestAnswersAgreeWithLookup(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := &generator{t: t, sets: map[string][]string{}, pairs: map[string][]string{}}
		sets := g.list(testedParam)
		want := Lookup(sets, testedParam)
		if got := Answers(sets)[testedParam]; !reflect.DeepEqual(got, want) {
			t.Fatalf("Answers gives %+v, Lookup %+v", got, want)
		}
		if text, given := Flat(sets)[testedParam]; text != want.Text || given != want.Given {
			t.Fatalf("Flat gives %q, %v, and Lookup %+v", text, given, want)
		}
	})
}

func setOf(name, value, score string, rules ...policy.Rule) policy.NVSet {
	return policy.NVSet{Score: score, Rules: rules, Pairs: []policy.Pair{{Name: name, Value: value}}}
}

func TestOnlyARuleThatCanWinMakesAnAnswerVary(t *testing.T) {
	for score, want := range map[string][]string{"1": {"ruled"}, "-1": nil} {
		a := Lookup([]policy.NVSet{setOf("x", "plain", ""), setOf("x", "ruled", score, policy.Rule{})}, "x")
		if a.Any() != "plain" || !slices.Equal(a.Ruled, want) || a.Varies() != (want != nil) || a.MayBe("") {
			t.Errorf("with the score %s: %+v", score, a)
		}
	}
}

func TestARuleInATemplateKeepsFencingOn(t *testing.T) {
	c := &policy.Config{
		ResourceDefaults: []policy.NVSet{setOf("requires", "nothing", "")},
		Templates:        []policy.Resource{{ID: "t", Kind: policy.Template, Class: "systemd", Type: "web"}},
		Resources:        []policy.Resource{{ID: "web", Kind: policy.Primitive, Template: "t"}},
	}
	if !FencingUnneeded(c) {
		t.Error("fencing is needed although no resource requires it")
	}
	c.Templates[0].Meta = []policy.NVSet{setOf("requires", "fencing", "", policy.Rule{})}
	if FencingUnneeded(c) {
		t.Error("fencing is unneeded although a rule can require it")
	}
}

func TestPathEndsDespiteDuplicateNames(t *testing.T) {
	member := policy.Resource{ID: "a", Kind: policy.Primitive}
	view := Read(&policy.Config{Resources: []policy.Resource{
		{ID: "a", Kind: policy.Group, Children: []policy.Resource{member, {ID: "b", Kind: policy.Primitive}}},
	}})
	if path := view.Path("b"); len(path) != 2 || path[0].Kind != policy.Group || view.Top("c") != nil {
		t.Errorf("the path of b is %v", path)
	}
}
