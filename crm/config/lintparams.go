package config

import (
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintParams has Holdfast's own agents judge the parameters of resources. What they call
// wrong can start nowhere, so a cluster refuses it, unless it has it in force already.
func (d *decoder) lintParams() {
	judge, ok := d.opt.Agents.(agents.Checker)
	if !ok || d.opt.ACLsWork {
		return
	}
	inForce := map[string]bool{}
	if d.opt.InForce != nil {
		for _, w := range fullResources(d.opt.InForce) {
			for _, p := range w.wrong(judge) {
				inForce[w.id+" "+p.Text] = true
			}
		}
	}
	refused := d.found.HasErrors() // then a parameter may be missing only because its value was refused
	for _, w := range fullResources(d.out.Policy) {
		for _, p := range w.wrong(judge) {
			at := w.at(p.Parameter)
			_, given := w.params[p.Parameter]
			switch {
			case d.blamed(at), refused && !given && p.Parameter != "":
			case d.opt.ToRun && !inForce[w.id+" "+p.Text]:
				d.refusef(d.lineRange(at), "Wrong parameter", "%s", p.Text)
			default:
				d.cautionf(d.lineRange(at), "Wrong parameter", "%s", p.Text)
			}
		}
	}
}

// wrong is what can never be right among the parameters. Of a resource that has more than
// is known here, only what is known is judged.
func (w *fullResource) wrong(judge agents.Checker) []agents.Problem {
	if like, ok := likeOurs[w.spec.String()]; ok {
		return w.wrongLike(judge, like.typ, like.params)
	}
	return slices.DeleteFunc(judge.Check(w.spec, w.params), func(p agents.Problem) bool {
		_, given := w.params[p.Parameter]
		return w.partly && !given
	})
}

// judgedLike are the parameters of ours that are judged for agents which take the same.
var judgedLike = []string{"ip", "directory"}

// wrongLike judges the address or the directory of an agent that takes the same as one of ours.
// Its own answer would come from the nodes, and count less where other resources have to be active
// first: they could bring a file that it misses, and never a digit.
func (w *fullResource) wrongLike(judge agents.Checker, typ string, names map[string]string) []agents.Problem {
	for theirs, ours := range names {
		value, given := w.params[theirs]
		if !slices.Contains(judgedLike, ours) || !given {
			continue
		}
		for _, p := range judge.Check(agents.Spec{Class: agents.BuiltIn, Type: typ}, map[string]string{ours: value}) {
			if p.Parameter == ours {
				return []agents.Problem{{Parameter: theirs, Text: p.Text}}
			}
		}
	}
	return nil
}

// blamed says whether a line has an error already: the metadata has told of it.
func (d *decoder) blamed(at policy.Pos) bool {
	return slices.ContainsFunc(d.found, func(f Diagnostic) bool { return f.Severity == Error && f.Pos() == at })
}
