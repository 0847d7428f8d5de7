package guard

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Ruling is what one rule has found.
type Ruling struct {
	Rule     *Rule
	Findings finding.List
}

// Verdict is what the rules of a table have found.
type Verdict []Ruling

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
			all := found[0]
			all.Text = strings.Join(found.Texts(), "; ")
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
