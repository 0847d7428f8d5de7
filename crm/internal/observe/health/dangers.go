package health

import (
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// PartedAfter are the separations that last when a configuration replaces the one in force.
func PartedAfter(inForce *state.Config, next *policy.Config) []state.Separation {
	var out []state.Separation
	for _, x := range lint.Separations(inForce.Policy, next, separations(inForce)) {
		out = append(out, state.Separation(x))
	}
	return out
}

func separations(c *state.Config) []lint.Separation {
	return lists.Map(c.Parted, func(x state.Separation) lint.Separation { return lint.Separation(x) })
}

// Dangers are the warnings that last while a configuration is in force.
func Dangers(c *state.Config) finding.List { return lint.Standing(c.Policy, separations(c)) }

// knownDangers keeps the dangers of the last configuration, so that a status does not lint it again.
type knownDangers struct {
	mu    sync.Mutex
	in    *policy.Config
	found finding.List
}

func (k *knownDangers) of(c *state.Config) finding.List {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.in != c.Policy {
		k.in, k.found = c.Policy, Dangers(c)
	}
	return k.found
}

// RunsWithout returns a node on which a placement has the resource of a danger without the one that it needs, or "".
func RunsWithout(danger finding.Finding, placement []policy.Placement) string {
	if !slices.Contains(lint.NeedsBeside, danger.Code) {
		return ""
	}
	on := func(name string) (nodes []string) {
		for _, p := range placement {
			if state.BaseName(p.Resource) == name && lookup.Active(p) {
				nodes = append(nodes, p.Node)
			}
		}
		return nodes
	}
	needed := on(danger.Object)
	for _, node := range on(danger.Resource) {
		if !slices.Contains(needed, node) {
			return node
		}
	}
	return ""
}

// dangerousConfiguration is critical once the harm has come.
func dangerousConfiguration(b *report.Builder) {
	for _, f := range b.Dangers {
		if node := RunsWithout(f, b.Out.Placement); node != "" {
			f.Level, f.Node = finding.Critical, node
			f.Text = fmt.Sprintf("%s runs on %s without %s, and no constraint keeps them together: put both into one group", f.Resource, node, f.Object)
		}
		b.Found = append(b.Found, f)
	}
}
