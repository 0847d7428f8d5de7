package guard

import (
	"cmp"
	"slices"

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
// them waits for an answer, or one refuses the change anyway.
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
	return over || h.verdict.Refusal(h.c.DryRun && h.c.Verb == Apply) != nil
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
		return slices.Compact(c.found)
	}
	if found := run(h.c, ""); len(found) > 0 || !r.Later || h.later == nil {
		return found
	}
	return run(h.later, "after the maintenance ")
}

// Verdict is what the rules have found so far, in the order of their table.
func (h *Hearing) Verdict() Verdict { return h.verdict }
