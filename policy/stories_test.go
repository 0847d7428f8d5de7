package policy

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestStories decides for each story in testdata and compares the plan. A story is a fixture followed by a part
// "plan". A part whose name begins with "given" has no plan; its lines come before those of the stories after it.
func TestStories(t *testing.T) {
	golden.Archives(t, "testdata/*.txt", tellStory)
}

func tellStory(t *testing.T, story *txtar.Archive) {
	var out []txtar.File
	given := ""
	for _, part := range story.Files {
		switch {
		case part.Name == "plan":
		case strings.HasPrefix(part.Name, "given"):
			given, out = string(part.Data), append(out, part)
		default:
			f, err := readFixture(given + string(part.Data))
			if err != nil {
				t.Fatalf("%s: %v", part.Name, err)
			}
			if len(f.shown) == 0 {
				f.shown = []string{"plan"}
			}
			out = append(out, part, txtar.File{Name: "plan", Data: []byte(decided(t, f.input()).show(f.shown...))})
		}
	}
	story.Files = out
}

// decision is a decision together with the model that made it.
type decision struct {
	in    Input
	model *model
	plan  *Plan
}

func decided(t testing.TB, in Input) decision {
	t.Helper()
	m := newModel(in)
	if err := m.decide(""); err != nil {
		t.Fatal(err)
	}
	return decision{in, m, m.plan()}
}

// views are what a story can show. Without a line "show", a story shows the plan.
var views = map[string]func(d decision, say func(...any)){
	"plan": func(d decision, say func(...any)) {
		for line := range strings.Lines(d.plan.String()) {
			say(strings.TrimSpace(line))
		}
	},
	// steps is the plan without pseudo-actions and reasons. Each action lists the real actions that it directly follows.
	"steps": func(d decision, say func(...any)) {
		for _, line := range golden.Steps(stepsOf(d.plan)) {
			say("do", line)
		}
		showPlacement(d, say)
	},
	"placement": showPlacement,
	"scores": func(d decision, say func(...any)) {
		d.model.eachPrimitive(func(r *resource) {
			line := []any{"scores", r.id}
			for _, n := range d.model.allowedNodes(r) {
				line = append(line, n.name+"="+scoreText(r.allowed.at(n).score))
			}
			if r.top.promotable {
				line = append(line, "promotion="+scoreText(r.promo))
			}
			say(line...)
		})
	},
	// operations is what the agents are given.
	"operations": func(d decision, say func(...any)) {
		for _, a := range d.plan.Actions {
			if id := a.ID; a.Kind == ResourceAction {
				a.ID, a.Kind, a.Task, a.Resource, a.Node, a.IntervalMS, a.After, a.Reasons, a.Digest = "", "", "", "", "", 0, nil, nil, ""
				say(id, golden.Fields(a))
			}
		}
	},
	// state is what the engine has read from the status.
	"state": func(d decision, say func(...any)) {
		rest := *d.plan
		rest.Actions, rest.Placement, rest.Blocked, rest.Problems = nil, nil, nil, nil
		for field, value := range reflect.ValueOf(rest).Fields() {
			if value.Kind() == reflect.Slice {
				for _, item := range value.Seq2() {
					say(field.Name, golden.Fields(item.Interface()))
				}
			}
		}
		if rest.KeepsWithoutQuorum {
			say("KeepsWithoutQuorum")
		}
	},
	"check": func(d decision, say func(...any)) {
		for _, p := range Check(d.in.Config) {
			say(fmt.Sprintf("[%s] %s", p.Object, p.String()))
		}
		for _, p := range OrderLoops(d.in.Config) {
			say("grave:", p.Object)
		}
		if ids := d.in.Config.References(); ids != nil {
			say("refers to", ids)
		}
	},
	// allowed is where the configuration alone lets resources run.
	"allowed": func(d decision, say func(...any)) {
		var validations []string
		for a := range Validations(d.in) {
			validations = append(validations, a.Resource+"@"+a.Node)
		}
		say("validate", validations)
		ruledOut, scores := RuledOut(d.in), LocationScores(d.in)
		for _, r := range d.in.Config.Resources {
			for _, n := range d.in.Config.Nodes {
				if out, by := ruledOut(r.ID, n.Name), scores(r.ID, n.Name); out || len(by) > 0 {
					say(r.ID, "on", n.Name+":", "ruled out", out, by)
				}
			}
		}
	},
}

func showPlacement(d decision, say func(...any)) {
	say("then", strings.ReplaceAll(strings.Join(sortedLines(d.plan.Placement), ", "), " Started", ""))
	for _, b := range d.plan.Blocked {
		say("blocked", b.String())
	}
	for _, p := range d.plan.Problems {
		say("problem", p.String())
	}
	if at := d.plan.RecheckAt; !at.IsZero() {
		say("recheck at", at.Format("2006-01-02 15:04:05"))
	}
}

// show renders views. The name "explain:web" stands for the explanation of a resource.
func (d decision) show(names ...string) string {
	var b strings.Builder
	for _, name := range names {
		resource, explains := strings.CutPrefix(name, "explain:")
		if !explains {
			views[name](d, func(words ...any) { fmt.Fprintln(&b, words...) })
		} else if x, err := Explain(d.in, resource, ""); err != nil {
			fmt.Fprintln(&b, "error:", err)
		} else {
			b.WriteString(x.String())
		}
	}
	return b.String()
}

func stepsOf(p *Plan) (steps []golden.Step) {
	for _, a := range p.Actions {
		steps = append(steps, golden.Step{ID: a.ID, After: a.After, Hidden: a.Kind == PseudoAction})
	}
	return steps
}
