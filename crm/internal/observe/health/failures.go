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
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func listFailures(b *report.Builder) {
	barred := lists.Set(b.Decision.Plan.Barred)
	for _, f := range render.Failures(b.Failed.Status(b.Cluster.Leader, b.Cluster.Quorum)) {
		b.Out.Failures = append(b.Out.Failures, apitypes.Failure{
			Resource: f.Resource, Operation: f.Operation, Interval: f.IntervalMS, Node: f.Node, RC: f.RC, Result: render.ResultText(f.RC),
			Status: f.Status, CallID: f.CallID, Reason: f.Reason, At: f.LastChange, ExecMS: f.ExecMS, QueueMS: f.QueueMS,
			Barred: barred[policy.Barred{Resource: state.BaseName(f.Resource), Node: f.Node}],
		})
	}
}

// failedOperations has one finding for a crash, however many monitors and checks report it and whatever its demotion finds.
func failedOperations(b *report.Builder) {
	crashed := map[[2]string]bool{}
	for _, x := range b.Out.Failures {
		name := state.BaseName(x.Resource)
		if x.Reason != "" && x.Reason == lookup.DegradedOn(b.Failed, name, x.Node) { // this result is no failure: see degraded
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
		b.Warn(OperationFailed, "%s of %s failed on %s", x.Operation, x.Resource, x.Node).
			About(x.Resource, x.Node).WithSince(x.At).WithDetail(joinCause(x.Result, x.Reason)).WithFix("crm resource cleanup " + name)
	}
}

// keptOn reports whether the plan keeps an instance of a primitive on a node.
func keptOn(b *report.Builder, resource, node string) bool {
	return slices.ContainsFunc(b.Decision.Plan.Placement, func(p policy.Placement) bool {
		return p.Node == node && state.BaseName(p.Resource) == state.BaseName(resource) && lookup.Active(p) && !p.Unmanaged
	})
}

// pausedRestarts finds the starts that wait after repeated failures.
func pausedRestarts(b *report.Builder) {
	for _, p := range b.Decision.Pauses {
		if keptOn(b, p.Resource, p.Node) && !b.Decision.CutsShort(p) {
			advice := ""
			if slices.ContainsFunc(b.Decision.Plan.Placement, func(at policy.Placement) bool { return at.Resource == p.Resource }) { // it is not cloned
				advice = "; lower migration-threshold to move the resource sooner"
			}
			b.Warn(RestartPaused, "%s has failed %d times in a row on %s, and will be restarted there in %v%s", p.Resource, p.Failures, p.Node, p.Until.Sub(b.Now).Round(time.Second), advice).
				About(p.Resource, p.Node)
		}
	}
}

// flapping warns of resources that keep losing their link or disk. Each failure is cleared by itself,
// so nothing else in the status shows them.
func flapping(b *report.Builder) {
	for _, f := range b.Decision.Flapping {
		outcome := fmt.Sprintf("it is banned from %s until %s", f.Node, f.Until().UTC().Format(lookup.TimeFormat))
		if keptOn(b, f.Resource, f.Node) {
			outcome = "no better node is available for the resource"
		}
		b.Warn(decide.Flaps, "%s is flapping on %s: it failed %d times since %s (%s); %s; after fixing the cause: crm resource cleanup %[1]s",
			f.Resource, f.Node, f.Losses, lookup.Time(f.Since).Format(lookup.TimeFormat), f.Reason, outcome).About(f.Resource, f.Node).WithFix("crm resource cleanup " + f.Resource)
	}
}

// crashLoops finds what dies after each start, and so looks started at most moments. It is critical
// unless another instance runs; of a promotable clone, the promoted one.
func crashLoops(b *report.Builder) {
	looping := map[[2]string]bool{}
	for _, l := range b.Decision.CrashLoops {
		looping[[2]string{state.BaseName(l.Resource), l.Node}] = true
	}
	for _, l := range b.Decision.CrashLoops {
		name := state.BaseName(l.Resource)
		if !keptOn(b, name, l.Node) {
			continue
		}
		promotes := slices.ContainsFunc(b.Decision.Plan.Placement, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == name && p.Role == policy.RolePromoted
		})
		served := slices.ContainsFunc(b.Out.Placement, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == name && lookup.Active(p) && !p.Failed && !looping[[2]string{name, p.Node}] && (!promotes || p.Role == policy.RolePromoted)
		})
		b.Add(CrashLoop, criticalIf(!served), "%s has failed after every start on %s since %s", name, l.Node, l.Since.UTC().Format(lookup.TimeFormat)).
			About(name, l.Node).WithSince(l.Since.UTC())
	}
}

// failingPromotions finds the clones without a promoted instance whose promotion is tried where it has failed too often.
func failingPromotions(b *report.Builder) {
	told := map[string]bool{}
	for _, p := range b.Decision.Plan.Placement {
		name := state.BaseName(p.Resource)
		if p.Role != policy.RolePromoted || told[name] {
			continue
		}
		nodes := decide.TakingTurns(b.State, name, p.Node)
		if len(nodes) == 0 || slices.ContainsFunc(b.Decision.Plan.Current, func(c policy.Placement) bool {
			return state.BaseName(c.Resource) == name && c.Role == policy.RolePromoted && !c.Failed && c.Pending == ""
		}) {
			continue
		}
		told[name] = true
		e := b.Critical(decide.PromotionFails, "%s has no promoted instance: its promotion has failed repeatedly on %s, and is being retried", name, strings.Join(nodes, ", ")).About(name, "")
		if len(nodes) > 1 {
			e.Text += " in turn"
		}
	}
}

// unpromoted finds the promotable clones whose instances all run unpromoted, mostly because the agent has set no promotion score.
func unpromoted(b *report.Builder) {
	for _, name := range b.Decision.Plan.Unpromoted {
		if b.AwaitsTicket[name] {
			continue
		}
		b.Critical(NotPromoted, "%s has no promoted instance, and no instance is eligible for promotion: see crm explain %[1]s", name).About(name, "")
	}
}

// degraded finds what runs, and is impaired by the latest result of its agent or its check.
func degraded(b *report.Builder) {
	for _, node := range mapkeys.Sorted(b.Failed.Nodes) {
		n := b.Failed.Nodes[node]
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
			b.Add(code, criticalIf(db.TakesNoWrites(b.State, name, node)), "%s on %s is degraded: %s", instance, node, last.ExitReason).
				About(name, node).WithDetail(last.ExitReason)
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
