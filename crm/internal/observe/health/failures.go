package health

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// keptOn says whether the cluster means to go on starting an instance on a node.
func (b *statusBuilder) keptOn(resource, node string) bool {
	return slices.ContainsFunc(b.decision.Plan.Placement, func(p policy.Placement) bool {
		return p.Node == node && state.BaseName(p.Resource) == state.BaseName(resource) && lookup.Active(p) && !p.Unmanaged
	})
}

// pauses warns of starts that wait.
func (b *statusBuilder) pauses() {
	for _, p := range b.decision.Pauses {
		if b.keptOn(p.Resource, p.Node) && !b.decision.CutsShort(p) {
			advice := ""
			if slices.ContainsFunc(b.decision.Plan.Placement, func(at policy.Placement) bool { return at.Resource == p.Resource }) { // it is not cloned
				advice = "; a lower migration-threshold would make it leave that node"
			}
			b.warn("%s has failed %d times in a row on %s, and is started again there in %v%s", p.Resource, p.Failures, p.Node, p.Until.Sub(b.now).Round(time.Second), advice)
		}
	}
}

// flapping warns of resources that keep losing their link or disk. Each failure is cleared by itself,
// so nothing else in the status shows them.
func (b *statusBuilder) flapping() {
	for _, f := range b.decision.Flapping {
		outcome := fmt.Sprintf("it is kept off %s until %s", f.Node, f.Until().UTC().Format(lookup.TimeFormat))
		if b.keptOn(f.Resource, f.Node) {
			outcome = "it stays there, because no other node is better"
		}
		b.warn("%s is flapping on %s: it failed %d times since %s (%s); %s; when that is mended: crm resource cleanup %[1]s",
			f.Resource, f.Node, f.Losses, lookup.Time(f.Since).Format(lookup.TimeFormat), f.Reason, outcome)
	}
}

// ofCrashLoops lists what dies after each start. Such a resource is started or about to start at
// every moment, and serves nobody. That is critical unless another instance of it runs, as
// promoted if one is to be.
func (b *statusBuilder) ofCrashLoops() []apitypes.Finding {
	looping := map[[2]string]bool{}
	for _, l := range b.decision.CrashLoops {
		looping[[2]string{state.BaseName(l.Resource), l.Node}] = true
	}
	var out []apitypes.Finding
	for _, l := range b.decision.CrashLoops {
		name := state.BaseName(l.Resource)
		if !b.keptOn(name, l.Node) {
			continue
		}
		promotes := slices.ContainsFunc(b.decision.Plan.Placement, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == name && p.Role == policy.RolePromoted
		})
		served := slices.ContainsFunc(b.out.Placement, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == name && lookup.Active(p) && !p.Failed && !looping[[2]string{name, p.Node}] && (!promotes || p.Role == policy.RolePromoted)
		})
		out = append(out, apitypes.Finding{
			Kind: apitypes.FindingCrashLoop, Critical: !served, Resource: name, Node: l.Node, Since: l.Since.UTC(),
			Text: fmt.Sprintf("%s fails again after each start on %s, since %s", name, l.Node, l.Since.UTC().Format(lookup.TimeFormat)),
		})
	}
	return out
}

// ofFailingPromotions lists the clones without a promoted instance whose promotion is tried where it has
// failed too often. One is about to be promoted at every moment.
func (b *statusBuilder) ofFailingPromotions() []apitypes.Finding {
	var out []apitypes.Finding
	for _, p := range b.decision.Plan.Placement {
		if p.Role != policy.RolePromoted {
			continue
		}
		name := state.BaseName(p.Resource)
		nodes := control.TakingTurns(b.state, name, p.Node)
		if len(nodes) == 0 || slices.ContainsFunc(b.decision.Plan.Current, func(c policy.Placement) bool {
			return state.BaseName(c.Resource) == name && c.Role == policy.RolePromoted && !c.Failed && c.Pending == ""
		}) {
			continue
		}
		text := fmt.Sprintf("%s has no promoted instance: its promotion has failed repeatedly on %s, and is tried again", name, strings.Join(nodes, ", "))
		if len(nodes) > 1 {
			text += " in turn"
		}
		out = append(out, apitypes.Finding{Kind: apitypes.FindingCrashLoop, Critical: true, Resource: name, Text: text})
	}
	return slices.Compact(out)
}

// ofDegraded finds what runs and is not as it should be, by its agent's or its check's last word.
func ofDegraded(st *state.State) []apitypes.Finding {
	var out []apitypes.Finding
	for _, node := range mapkeys.Sorted(st.Nodes) {
		n := st.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, name := range mapkeys.Sorted(n.History) {
			why := lookup.WhyDegraded(n.History[name])
			f := apitypes.Finding{Kind: apitypes.FindingDegraded, Text: name + " on " + node + " is degraded: " + why, Node: node, Resource: state.BaseName(name)}
			if strings.HasPrefix(why, policy.CheckNotPassed) {
				f.Kind = apitypes.FindingUnproven
			}
			if why != "" {
				f.Critical = db.TakesNoWrites(st, f.Resource, node)
				out = append(out, f)
			}
		}
	}
	return out
}

// DegradedInstances has a sentence for each degraded resource on a member.
func DegradedInstances(st *state.State) []string {
	var out []string
	for _, f := range ofDegraded(st) {
		out = append(out, f.Text)
	}
	return out
}

// unusual finds the histories in which a failure or a degraded result may stand. Each node has
// probed each resource, so there are very many others. States share the nodes that have not
// changed, and those are not searched again.
type unusual struct {
	mu    sync.Mutex
	nodes map[*state.Node]*state.Node
}

// of is a state without the histories in which all results were as expected.
func (u *unusual) of(s *state.State) *state.State {
	u.mu.Lock()
	defer u.mu.Unlock()
	out := *s
	out.Nodes = make(map[string]*state.Node, len(s.Nodes))
	kept := make(map[*state.Node]*state.Node, len(s.Nodes))
	for name, n := range s.Nodes {
		if kept[n] = u.nodes[n]; kept[n] == nil {
			kept[n] = withUnusual(n)
		}
		out.Nodes[name] = kept[n]
	}
	u.nodes = kept
	return &out
}

func withUnusual(n *state.Node) *state.Node {
	out := *n
	out.History = map[string]*state.ResourceHistory{}
	for name, h := range n.History {
		for _, r := range h.Records {
			if r.Status != policy.OpDone || r.RC != r.ExpectedRC || r.RC < 0 || r.Degraded() {
				out.History[name] = h
			}
		}
	}
	return &out
}
