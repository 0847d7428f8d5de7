package config

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// jobArguments are the names and values of a job's plain arguments, in turn. Those that are not set are "".
func jobArguments(j jobstate.Spec) []string {
	on := ""
	if j.EveryNode {
		on = "every-node"
	}
	return []string{
		"description", j.Description, "command", j.Command, "shell", j.Shell, "input", j.Input, "user", j.User, "directory", j.Directory,
		"schedule", j.Schedule, "timezone", j.Timezone, "timeout", spanText(j.Timeout), "overlap", j.Overlap, "missed", j.Missed,
		"start-within", spanText(j.StartWithin), "limit", countText(j.Limit), "on", on, "shards", countText(j.Shards),
		"on-lost", j.OnLost, "on-drain", j.OnDrain, "background", j.Background, "renamed-from", j.RenamedFrom, "ticket", j.Ticket,
	}
}

func spanText(v time.Duration) string {
	if v == 0 {
		return ""
	}
	return static.Spell(v)
}

func countText(n int) string { return strings.TrimPrefix(strconv.Itoa(n), "0") }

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
	args := jobArguments(j)
	for i := 0; i < len(args); i += 2 {
		if name, value := args[i], args[i+1]; name == "limit" || name == "shards" {
			w.arg(name, value)
		} else if value != "" {
			w.raw(name, quoted(value))
		}
	}
	if len(j.After) > 0 {
		w.raw("after", listOf(lists.Map(j.After, nameText)))
	}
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
	if j.Retries > 0 {
		w.open("retry")
		w.fields("attempts", countText(j.Retries), "delay", spanText(j.RetryDelay))
		w.close()
	}
	w.close()
	for _, l := range j.Locations {
		w.constraint(policy.Constraint{Location: &l})
	}
}

func (l *listing) job(j Job) {
	o, args := l.add("job", j.Name, j.Pos), jobArguments(j.Spec)
	for i := 0; i < len(args); i += 2 {
		o.arg(args[i], args[i+1])
	}
	o.arg("after", strings.Join(j.After, ", "))
	for _, t := range scoredTies(j.With, 0, jobstate.Tie.String) {
		o.arg("with."+t.text, t.score)
	}
	for _, t := range scoredTies(j.Nodes, 0, jobstate.Tie.String) {
		o.arg("node."+t.text, t.score)
	}
	for _, name := range mapkeys.Sorted(j.Environment) {
		l.param(o, "environment", name, j.Environment[name])
	}
	o.arg("retry.attempts", countText(j.Retries))
	o.arg("retry.delay", spanText(j.RetryDelay))
	for _, location := range j.Locations {
		l.constraint(policy.Constraint{Location: &location})
	}
}
