package lint

import (
	"cmp"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/policy"
)

// Input is a configuration, and what the lints may know beside it.
type Input struct {
	Config  *policy.Config
	InForce *policy.Config // nil if there is none

	// From the documents.
	Name    string // in the cluster block
	NameAt  policy.Pos
	Members []Member     // the node blocks
	Nodes   []string     // the names of all nodes, sorted
	Errors  []policy.Pos // the lines that the decoder has refused

	// From the cluster. Any of it may be missing.
	ClusterNames  []string
	NodeAddresses map[string][]string
	Checker       agents.Checker
	Owner         agents.Owner
	Metadata      map[string]*agents.Metadata // by agent

	ToRun   bool // a cluster is to act on it; otherwise nothing is refused
	Force   bool
	Advice  bool // include the lints that only advise
	Foreign bool // it is for Pacemaker, so what Holdfast would object to does not count
}

// Member is a node block.
type Member struct {
	Name      string
	Addresses []string
	Pos       policy.Pos
}

// Result is a finding under the title of its lint.
type Result struct {
	Title string
	finding.Finding
}

// Check runs the lints. Those that advise run only if nothing has refused the configuration.
func Check(in Input) (out []Result) {
	c := newConfig(in)
	refused := len(in.Errors) > 0
	for _, advising := range []bool{false, true} {
		if advising && (refused || !in.Advice) {
			break
		}
		for _, l := range table {
			if (l.flags&advice != 0) != advising || l.flags&objection != 0 && in.Foreign {
				continue
			}
			for _, f := range l.judge(c) {
				refused = refused || f.Level.Refuses()
				out = append(out, Result{l.title, f})
			}
		}
	}
	return out
}

// judge gives a lint's findings their final levels. The instances of a for_each stand in one block,
// so a lint warns only of the first one that it finds there.
func (l lint) judge(c *config) (out finding.List) {
	found := l.run(c)
	var before finding.List
	switch {
	case !c.ToRun:
		before = found
	case c.old != nil && len(found.Refusals()) > 0:
		before = l.run(c.old)
	}
	first := map[policy.Pos]string{}
	for _, f := range finding.Weigh(before, found, c.Force) {
		f.Object = ""
		if f.Level == finding.Warn && l.flags&grave != 0 {
			f.Level = finding.Ask
		}
		if first[f.At] = cmp.Or(first[f.At], f.Resource); f.Level.Refuses() || f.Resource == "" || f.Resource == first[f.At] {
			out = append(out, f)
		}
	}
	return out
}

func (l lint) run(c *config) finding.List {
	found := l.find(c)
	for i := range found {
		found[i].Code = l.code
	}
	return found
}

// warn makes a warning about a line.
func warn(at policy.Pos, format string, args ...any) finding.Finding {
	return finding.Finding{Level: finding.Warn, At: at, Text: fmt.Sprintf(format, args...)}
}

// warnOf makes a warning about a resource.
func warnOf(r *policy.Resource, format string, args ...any) finding.Finding {
	return warn(r.Pos, format, args...).About(r.ID, "")
}

// raise gives a finding a level that refuses. It counts as old if the configuration in force has a finding
// on the same resource with the same identity. [Check] does not pass the identity on.
func raise(level finding.Level, f finding.Finding, identity ...string) finding.Finding {
	f.Level, f.Object = level, fmt.Sprintf("%q", identity)
	return f
}

// raiseIf is raise to [finding.NeedsForce] if the harm is certain, and else leaves a warning.
func raiseIf(certain bool, f finding.Finding, identity ...string) finding.Finding {
	if certain {
		return raise(finding.NeedsForce, f, identity...)
	}
	return raise(finding.Warn, f, identity...)
}
