package config

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// jobNames never writes literal(), so that a job can be written without the jobs that it names.
func (w *writer) jobNames(name string, jobs []string) {
	if len(jobs) > 0 {
		w.raw(name, listOf(lists.Map(jobs, nameText)))
	}
}

// scoredTies are the ties whose scores have a sign, or with 0 all.
func scoredTies(ties []jobstate.Tie, sign int, name func(jobstate.Tie) string) (out []scoredName) {
	for _, t := range ties {
		score := t.Score
		if sign != 0 && (score < 0) != (sign < 0) {
			continue
		} else if sign < 0 {
			score = -score
		}
		out = append(out, scoredName{text: name(t), score: strings.Replace(strconv.Itoa(score), strconv.Itoa(jobstate.Infinity), static.Infinity, 1)})
	}
	return out
}

func (w *writer) job(j jobstate.Spec) {
	w.open("job", j.Name)
	jobArguments(&j).write(w)
	node := func(t jobstate.Tie) string { return w.nodeRef(t.Name) }
	w.scored("with", static.Infinity, scoredTies(j.With, 0, func(t jobstate.Tie) string { return refText(t.Name, t.Role) }))
	w.scored("prefers", static.Infinity, scoredTies(j.Nodes, 1, node))
	w.scored("avoids", static.Infinity, scoredTies(j.Nodes, -1, node))
	if len(j.Environment) > 0 {
		w.line("environment = {")
		for _, name := range mapkeys.Sorted(j.Environment) {
			w.line("%s = %s", quoted(name), valueText(j.Environment[name]))
		}
		w.line("}")
	}
	if retry := retryArguments(&j); len(retry.listed()) > 0 {
		w.block(retry, "retry")
	}
	w.close()
	for _, l := range j.Locations {
		w.constraint(policy.Constraint{Location: &l})
	}
}

func (l *listing) job(j Job) {
	o := l.add("job", j.Name, j.Pos)
	jobArguments(&j.Spec).list(o, "")
	for _, t := range scoredTies(j.With, 0, jobstate.Tie.String) {
		o.arg("with."+t.text, t.score)
	}
	for _, t := range scoredTies(j.Nodes, 0, jobstate.Tie.String) {
		o.arg("node."+t.text, t.score)
	}
	for _, name := range mapkeys.Sorted(j.Environment) {
		l.param(o, "environment", name, j.Environment[name])
	}
	retryArguments(&j.Spec).list(o, "retry.")
	for _, location := range j.Locations {
		l.constraint(policy.Constraint{Location: &location})
	}
}
