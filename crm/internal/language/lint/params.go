package lint

import (
	"regexp"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// wrongParams has the built-in agents judge the parameters. What they call wrong can start nowhere.
func wrongParams(c *config) (out finding.List) {
	if c.Checker == nil {
		return nil
	}
	for _, p := range c.primitives {
		for _, problem := range p.problems(c.Checker) {
			// After an error, a parameter may be missing only because its value was refused.
			_, given := p.params[problem.Parameter]
			if slices.Contains(c.Errors, p.at(problem.Parameter)) || len(c.Errors) > 0 && !given && problem.Parameter != "" {
				continue
			}
			out = append(out, raise(finding.Refuse, p.warnAt(problem.Parameter, "%s", problem.Text), problem.Text))
		}
	}
	return out
}

// problems are the parameters that can never be right. If some are secret or depend on rules, none counts as missing.
func (p *primitive) problems(judge agents.Checker) []agents.Problem {
	like, ok := likeOurs[p.spec().String()]
	if !ok {
		return slices.DeleteFunc(judge.Check(p.spec(), p.params), func(problem agents.Problem) bool {
			_, given := p.params[problem.Parameter]
			return !given && (p.ruled || len(p.secret) > 0)
		})
	}
	// An installed agent is asked on the nodes, and its objection counts less if other resources have to start first.
	// But those cannot mend a malformed address or directory, so the like built-in agent judges these.
	for theirs, ours := range like.params {
		if value, given := p.params[theirs]; given && (ours == "ip" || ours == "directory") {
			for _, problem := range judge.Check(agents.Spec{Class: agents.BuiltIn, Type: like.typ}, map[string]string{ours: value}) {
				if problem.Parameter == ours {
					return []agents.Problem{{Parameter: theirs, Text: problem.Text}}
				}
			}
		}
	}
	return nil
}

// quotedSecret is a call of secret() inside quotes, or the shell's way to write one.
var quotedSecret = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^secret(\(['"]?[\w.-]+['"]?\)|:text=secret:[\w.-]+)$`)
})

// quotedSecrets finds parameters that only look like a secret. The value is not repeated, since it may be a password.
func quotedSecrets(c *config) (out finding.List) {
	for _, top := range c.Config.Resources {
		for _, r := range static.Primitives(top) {
			params := static.Flat(r.Params)
			for _, name := range mapkeys.Sorted(params) {
				if quotedSecret().MatchString(params[name]) {
					out = append(out, warn(static.ParamPos(r, name), `the agent receives this text literally; a secret is written as %s = secret("NAME"), without quotes around it`, name).About(r.ID, ""))
				}
			}
		}
	}
	return out
}

// overriddenByTemplate finds the values of a resource that lose against a set of its template with a higher score.
func overriddenByTemplate(c *config) (out finding.List) {
	for r := range static.All(c.Config.Resources) {
		if r.Template == "" {
			continue
		}
		merged := static.Expanded(r, c.Config)
		for _, sets := range [][2][]policy.NVSet{{r.Params, merged.Params}, {r.Meta, merged.Meta}} {
			own, effective := static.Flat(sets[0]), static.Flat(sets[1])
			for _, name := range mapkeys.Sorted(own) {
				if own[name] != effective[name] {
					out = append(out, warn(static.ParamPos(*r, name), "%s comes from the template %s, whose set has a higher score", name, r.Template).About(r.ID, ""))
				}
			}
		}
	}
	return out
}
