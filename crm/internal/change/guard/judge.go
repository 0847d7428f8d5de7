package guard

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Hearing is the judging of one case. It takes several rounds if rules ask the nodes.
type Hearing struct {
	c, later *Case
	table    []Rule
	verdict  Verdict // by the rules' places in the table
	settled  []bool
}

// Open begins to judge a case.
func Open(table []Rule, c *Case) *Hearing {
	h := &Hearing{c: c, table: table, verdict: make(Verdict, len(table)), settled: make([]bool, len(table))}
	if c.Verb.In(Evict) && !c.Force {
		if p := c.WithoutMaintenance(); p != nil {
			h.later = &Case{Intent: c.Intent, Preview: p, Command: c.Command}
		}
	}
	return h
}

// Round calls the rules that have not had all their answers. It reports whether the verdict stands: none of
// them waits for an answer, or one refuses the change even with -F. Since -F lifts all other refusals at once,
// the operator must have heard of each.
func (h *Hearing) Round(answers *inquiry.Answers) (over bool) {
	over = true
	for i := range h.table {
		r := &h.table[i]
		if h.settled[i] || !h.c.Verb.In(cmp.Or(r.On, Placing)) {
			continue
		}
		var found finding.List
		if h.settled[i] = answers.Settled(func() { found = h.judge(r, answers) }); h.settled[i] {
			h.verdict[i] = Ruling{r, finding.Weigh(nil, found, h.c.Force)}
		}
		over = over && h.settled[i]
	}
	if over {
		return true
	}
	refusal := h.verdict.Refusal(h.c.DryRun && h.c.Verb == Apply)
	return refusal != nil && len(refusal.Findings.At(finding.Refuse)) > 0
}

func (h *Hearing) judge(r *Rule, answers *inquiry.Answers) finding.List {
	if !r.asks(h.c) {
		answers = nil
	}
	run := func(c *Case, prefix string) finding.List {
		c.found, c.Answers = nil, answers
		r.Judge(c)
		for i := range c.found {
			f := &c.found[i]
			f.Code, f.Level, f.Text = r.Code, r.level(c.Verb), prefix+f.Text
		}
		seen := map[finding.Finding]bool{}
		return slices.DeleteFunc(c.found, func(f finding.Finding) (again bool) {
			again, seen[f] = seen[f], true
			return again
		})
	}
	if found := run(h.c, ""); len(found) > 0 || !r.Later || h.later == nil {
		return found
	}
	return run(h.later, "after the maintenance ")
}

// Verdict is what the rules have found so far, in the order of their table.
func (h *Hearing) Verdict() Verdict { return h.verdict }

// Ruling is what one rule has found.
type Ruling struct {
	Rule     *Rule
	Findings finding.List
}

// Verdict is what the rules of a table have found.
type Verdict []Ruling

// The message of a refusal spells out so many findings, as far as they fit into so many characters. The error has them all.
const (
	mostNamed = 5
	longest   = 120
)

// Refusal is the error for a change that a rule refuses, or nil. Its message is that of the first such rule.
// The plan of a configuration passes the rules that refuse only a commit.
func (v Verdict) Refusal(plan bool) *apitypes.Error {
	var refusal *apitypes.Error
	for _, r := range v {
		found := r.Findings.Refusals()
		switch {
		case len(found) == 0 || plan && r.Rule.AtCommit:
		case refusal != nil:
			refusal.Findings = append(refusal.Findings, found...)
		default:
			all, named := found[0], 1
			for ; named < min(len(found), mostNamed) && len(all.Text)+len(found[named].Text) < longest; named++ {
				all.Text += "; " + found[named].Text
			}
			if len(found) > named {
				all.Text += fmt.Sprintf("; and %d more", len(found)-named)
			}
			refusal = apitypes.Refuse(cmp.Or(r.Rule.Kind, apitypes.Unsafe), all)
			refusal.Findings = found
		}
	}
	return refusal
}

// findings are those of some rules. A sentence that two rules find is there once.
func (v Verdict) findings(of func(*Rule) bool) (out finding.List) {
	told := map[string]bool{}
	for _, r := range v {
		for _, f := range r.Findings {
			if of(r.Rule) && !told[f.Text] {
				out, told[f.Text] = append(out, f), true
			}
		}
	}
	return out
}

func (v Verdict) list(l Lists) []string {
	return v.findings(func(r *Rule) bool { return r.Lists&l != 0 }).Texts()
}

func every(*Rule) bool { return true }

// FillPlan puts the findings into a plan.
func (v Verdict) FillPlan(p *apitypes.Plan) {
	p.Findings = v.findings(every)
	p.Doubts, p.Resets, p.Unserved, p.Undrained, p.Deferred = v.list(Doubts), v.list(Resets), v.list(Unserved), v.list(Undrained), v.list(Deferred)
}

// FillChange puts the findings into the answer to a change or a dry run. Of a change that finds all
// as asked it says only what holds its effect back.
func (v Verdict) FillChange(c *apitypes.Change) {
	if !c.DryRun {
		c.Held = v.list(Held)
	}
	switch {
	case !c.Changed:
		c.Findings = v.findings(func(r *Rule) bool { return r.Lists&Always != 0 })
		if !c.DryRun {
			c.Notes = append(c.Notes, v.findings(func(r *Rule) bool { return r.Lists == Always }).Texts()...)
		}
	case c.DryRun:
		c.Findings, c.Notes = v.findings(every), append(c.Notes, v.findings(func(r *Rule) bool { return r.Lists&Notes != 0 || r.Lists == 0 && r.Level.Refuses() }).Texts()...)
	default:
		noted := func(r *Rule) bool {
			return r.Lists&Notes != 0 || r.Lists&^Always == 0 || r.Level.Refuses() && r.Lists&Resets == 0
		}
		c.Findings, c.Notes, c.Resets = v.findings(every), append(c.Notes, v.findings(noted).Texts()...), v.list(Resets)
	}
}
