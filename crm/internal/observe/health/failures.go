package health

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func (b *builder) listFailures() {
	barred := map[policy.Barred]bool{}
	for _, one := range b.decision.Plan.Barred {
		barred[one] = true
	}
	for _, f := range render.Failures(b.failed.Status(b.cluster.Leader, b.cluster.Quorum)) {
		b.out.Failures = append(b.out.Failures, apitypes.Failure{
			Resource: f.Resource, Operation: f.Operation, Interval: f.IntervalMS, Node: f.Node, RC: f.RC, Result: render.ResultText(f.RC),
			Status: f.Status, CallID: f.CallID, Reason: f.Reason, At: f.LastChange, ExecMS: f.ExecMS, QueueMS: f.QueueMS,
			Barred: barred[policy.Barred{Resource: state.BaseName(f.Resource), Node: f.Node}],
		})
	}
}

// failedOperations has one finding for a crash, however many monitors and checks report it and whatever its demotion finds.
func (b *builder) failedOperations() {
	crashed := map[[2]string]bool{}
	for _, x := range b.out.Failures {
		name := state.BaseName(x.Resource)
		if x.Reason != "" && x.Reason == lookup.DegradedOn(b.failed, name, x.Node) { // this result is no failure: see degraded
			continue
		}
		if x.Operation == state.Noticed {
			x.Operation = policy.TaskMonitor
		}
		if at := [2]string{x.Resource, x.Node}; x.Operation == policy.TaskMonitor || x.Operation == policy.TaskDemote && agents.Code(x.RC) == agents.NotRunning {
			if crashed[at] {
				continue
			}
			crashed[at] = true
		}
		b.warn(OperationFailed, "%s of %s failed on %s", x.Operation, x.Resource, x.Node).
			about(x.Resource, x.Node).since(x.At).detail(joinCause(x.Result, x.Reason)).fix("crm resource cleanup " + name)
	}
}

// keptOn reports whether the plan keeps an instance of a primitive on a node.
func (b *builder) keptOn(resource, node string) bool {
	return slices.ContainsFunc(b.decision.Plan.Placement, func(p policy.Placement) bool {
		return p.Node == node && state.BaseName(p.Resource) == state.BaseName(resource) && lookup.Active(p) && !p.Unmanaged
	})
}

// pausedRestarts finds the starts that wait after repeated failures.
func (b *builder) pausedRestarts() {
	for _, p := range b.decision.Pauses {
		if b.keptOn(p.Resource, p.Node) && !b.decision.CutsShort(p) {
			advice := ""
			if slices.ContainsFunc(b.decision.Plan.Placement, func(at policy.Placement) bool { return at.Resource == p.Resource }) { // it is not cloned
				advice = "; lower migration-threshold to move the resource sooner"
			}
			b.warn(RestartPaused, "%s has failed %d times in a row on %s, and will be restarted there in %v%s", p.Resource, p.Failures, p.Node, p.Until.Sub(b.now).Round(time.Second), advice).
				about(p.Resource, p.Node)
		}
	}
}

// flapping warns of resources that keep losing their link or disk. Each failure is cleared by itself,
// so nothing else in the status shows them.
func (b *builder) flapping() {
	for _, f := range b.decision.Flapping {
		outcome := fmt.Sprintf("it is banned from %s until %s", f.Node, f.Until().UTC().Format(lookup.TimeFormat))
		if b.keptOn(f.Resource, f.Node) {
			outcome = "no better node is available for the resource"
		}
		b.warn(decide.Flaps, "%s is flapping on %s: it failed %d times since %s (%s); %s; after fixing the cause: crm resource cleanup %[1]s",
			f.Resource, f.Node, f.Losses, lookup.Time(f.Since).Format(lookup.TimeFormat), f.Reason, outcome).about(f.Resource, f.Node).fix("crm resource cleanup " + f.Resource)
	}
}

// crashLoops finds what dies after each start, and so looks started at most moments. It is critical
// unless another instance runs; of a promotable clone, the promoted one.
func (b *builder) crashLoops() {
	looping := map[[2]string]bool{}
	for _, l := range b.decision.CrashLoops {
		looping[[2]string{state.BaseName(l.Resource), l.Node}] = true
	}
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
		b.add(CrashLoop, criticalIf(!served), "%s has failed after every start on %s since %s", name, l.Node, l.Since.UTC().Format(lookup.TimeFormat)).
			about(name, l.Node).since(l.Since.UTC())
	}
}

// failingPromotions finds the clones without a promoted instance whose promotion is tried where it has failed too often.
func (b *builder) failingPromotions() {
	told := map[string]bool{}
	for _, p := range b.decision.Plan.Placement {
		name := state.BaseName(p.Resource)
		if p.Role != policy.RolePromoted || told[name] {
			continue
		}
		nodes := decide.TakingTurns(b.state, name, p.Node)
		if len(nodes) == 0 || slices.ContainsFunc(b.decision.Plan.Current, func(c policy.Placement) bool {
			return state.BaseName(c.Resource) == name && c.Role == policy.RolePromoted && !c.Failed && c.Pending == ""
		}) {
			continue
		}
		told[name] = true
		e := b.critical(decide.PromotionFails, "%s has no promoted instance: its promotion has failed repeatedly on %s, and is being retried", name, strings.Join(nodes, ", ")).about(name, "")
		if len(nodes) > 1 {
			e.Text += " in turn"
		}
	}
}

// unpromoted finds the promotable clones whose instances all run unpromoted, mostly because the agent has set no promotion score.
func (b *builder) unpromoted() {
	for _, name := range b.decision.Plan.Unpromoted {
		if b.awaitsTicket[name] {
			continue
		}
		b.critical(NotPromoted, "%s has no promoted instance, and no instance is eligible for promotion: see crm explain %[1]s", name).about(name, "")
	}
}

// degraded finds what runs, and is impaired by the latest result of its agent or its check.
func (b *builder) degraded() {
	for _, node := range mapkeys.Sorted(b.failed.Nodes) {
		n := b.failed.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, instance := range mapkeys.Sorted(n.History) {
			last, is := lookup.DegradedResult(n.History[instance])
			if !is {
				continue
			}
			code, name := Degraded, state.BaseName(instance)
			if fault.CheckNotPassed(last) {
				code = CheckNotPassed
			}
			b.add(code, criticalIf(db.TakesNoWrites(b.state, name, node)), "%s on %s is degraded: %s", instance, node, last.ExitReason).
				about(name, node).detail(last.ExitReason)
		}
	}
}

// failedHistories finds the histories that may have a failure or a degraded result. Each node has probed each resource,
// so there are very many others. States share their unchanged nodes, and those are not searched again.
type failedHistories struct {
	mu    sync.Mutex
	nodes map[*state.Node]*state.Node
}

// of returns the state without the histories in which all results were as expected.
func (u *failedHistories) of(s *state.State) *state.State {
	u.mu.Lock()
	defer u.mu.Unlock()
	out := *s
	out.Nodes = make(map[string]*state.Node, len(s.Nodes))
	kept := make(map[*state.Node]*state.Node, len(s.Nodes))
	for name, n := range s.Nodes {
		if kept[n] = u.nodes[n]; kept[n] == nil {
			kept[n] = withFailures(n)
		}
		out.Nodes[name] = kept[n]
	}
	u.nodes = kept
	return &out
}

func withFailures(n *state.Node) *state.Node {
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
