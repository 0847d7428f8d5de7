package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

func listFencing(b *report.Builder) {
	for _, target := range mapkeys.Sorted(b.State.Fencing) {
		f := b.State.Fencing[target]
		b.Out.Fencing = append(b.Out.Fencing, apitypes.Fencing{
			ID: f.ID, Target: f.Target, Boot: f.Boot, Action: f.Action, Reason: f.Reason, Requested: f.Requested, Executor: f.Executor,
			Attempt: f.Attempt, Running: f.Running, Retry: lookup.Time(f.Retry), Begun: lookup.Time(f.Begun), LastError: f.LastError,
		})
	}
	for _, f := range slices.Backward(b.State.FenceLog) {
		b.Out.FenceLog = append(b.Out.FenceLog, apitypes.FenceRecord{
			ID: f.ID, Target: f.Target, Boot: f.Boot, Action: f.Action, OK: f.OK, Error: f.Error, Reason: f.Reason, Executor: f.Executor,
			Requested: f.Requested, Receipt: f.Receipt, Begun: lookup.Time(f.Begun), Ended: lookup.Time(f.Ended), Index: f.Index,
			Doubts: f.Doubts,
		})
	}
	for _, d := range b.State.FenceDoubts {
		b.Out.FenceDoubts = append(b.Out.FenceDoubts, apitypes.FenceDoubt{Device: d.Device, Target: d.Target, Hit: d.Hit, Foreign: d.Foreign, Text: d.Text, At: lookup.Time(d.At)})
	}
}

// wrongDevices finds the devices that reported a node as off while it ran.
func wrongDevices(b *report.Builder) {
	for _, d := range b.Out.FenceDoubts {
		b.Critical(DeviceWrong, "%s", d).About(d.Device, d.Target).WithSince(d.At)
	}
}

func fencingUnderWay(b *report.Builder) {
	for _, x := range b.Out.Fencing {
		if x.LastError != "" {
			b.Critical(FencingFailed, "fencing of %s failed: %s", x.Target, x.LastError).On(x.Target).WithSince(x.Begun)
		} else {
			b.Warn(BeingFenced, "node %s is being fenced", x.Target).On(x.Target).WithSince(x.Begun)
		}
	}
}

// lateHeartbeat is how long after a fencing a heartbeat may still have been on its way.
const lateHeartbeat = 3 * time.Second

func fencedAndRunning(b *report.Builder) {
	for _, m := range b.Cluster.Members {
		n := b.State.Nodes[m.Name]
		if n != nil && n.Phase == state.PhaseDown && n.Fenced && !n.Watchdog.Expired && m.State == "up" && m.Boot == n.Boot && (m.Name == b.Cluster.Self || m.LastHeard.Sub(lookup.Time(n.Since)) > lateHeartbeat) {
			b.Warn(FencedStillRuns, "node %s was fenced and still runs: it can join again only after a reboot", m.Name).On(m.Name)
		}
	}
}

// notBackFromFencing finds the fenced nodes that could not be switched on, or given access again.
func notBackFromFencing(b *report.Builder) {
	for _, name := range mapkeys.Sorted(b.State.Waking) {
		if w := b.State.Waking[name]; w.LastError != "" && b.State.Shutdown != nil {
			b.Warn(StillOff, "%s was fenced, and will be switched on when the cluster starts again or the cluster shutdown is cancelled", name).On(name)
		} else if w.LastError != "" {
			b.Warn(StillOff, "%s was fenced and is still off: %s could not switch it on (%s); if this persists, switch it on manually", name, w.Executor, w.LastError).On(name)
		}
	}
	for _, name := range mapkeys.Sorted(b.State.Nodes) {
		if n := b.State.Nodes[name]; n.Phase == state.PhaseMember && n.Unfencing.LastError != "" {
			b.Warn(UnfencingFailed, "%s has not been unfenced, so resources that require unfencing cannot start there: %s", name, n.Unfencing.LastError).On(name)
		}
	}
}

// unfenceable finds the members that no device could fence. What such a node runs would start nowhere after its loss.
func unfenceable(b *report.Builder) {
	if b.State.Config.Version == 0 || b.Decision.Input.Config == nil {
		return // NotConfigured or NoDecision tells of that
	}
	members := slices.DeleteFunc(mapkeys.Sorted(b.State.Nodes), func(name string) bool { return b.State.Nodes[name].Phase == state.PhaseDown })
	for _, e := range b.Decision.Exposed(members) {
		b.Warn(Unfenceable, "%s", e.Text).On(lists.Only(e.Nodes))
	}
	for _, e := range b.Decision.NotYetProtected(members) {
		b.Warn(DeviceStarting, "no fence device for %s has answered yet: %s is being started", strings.Join(e.Nodes, ", "), strings.Join(e.Devices, ", ")).On(lists.Only(e.Nodes))
	}
}

// unarmedWatchdogs finds the nodes that only their watchdog could fence, and whose watchdog is not armed.
// Such a fence device starts and answers all the same: it does nothing but wait.
func unarmedWatchdogs(b *report.Builder) {
	devices := fencejob.Devices(b.State.Config.Policy)
	if !b.Out.Options.Fencing || !slices.ContainsFunc(devices, isWatchdog) {
		return
	}
	for i := range b.Out.Nodes {
		n := &b.Out.Nodes[i]
		if n.Unprotected != "" || !RestsOnUnarmed(b.State, devices, n.Name) {
			continue
		}
		n.Unprotected = UnarmedText(n.Name)
		b.Warn(WatchdogNotArmed, "%s", n.Unprotected).On(n.Name)
	}
}

// UnarmedText is the warning for [RestsOnUnarmed].
func UnarmedText(node string) string {
	return fmt.Sprintf("%s can be fenced only by its watchdog, which is not armed: if the node is lost, its resources cannot start elsewhere", node)
}

// RestsOnUnarmed reports whether only a node's watchdog could fence it, and that is not armed.
func RestsOnUnarmed(s *state.State, devices []fencing.Device, node string) bool {
	n := s.Nodes[node]
	return n != nil && n.Phase != state.PhaseDown && n.Watchdog.TimeoutMS == 0 && onlyWatchdog(devices, node)
}

// LeftUnarmed are the nodes from which a change takes all fence devices but a watchdog that is not armed.
func LeftUnarmed(from, to *state.State, now time.Time) []string {
	if !slices.ContainsFunc(fencejob.Devices(from.Config.Policy), isWatchdog) {
		return nil
	}
	was, is := fencejob.Devices(from.Effective(now)), fencejob.Devices(to.Effective(now))
	watchdogs := slices.DeleteFunc(slices.Clone(was), func(d fencing.Device) bool { return !isWatchdog(d) })
	return slices.DeleteFunc(mapkeys.Sorted(to.Nodes), func(node string) bool {
		return !onlyWatchdog(watchdogs, node) || RestsOnUnarmed(from, was, node) || !RestsOnUnarmed(to, is, node)
	})
}

func isWatchdog(d fencing.Device) bool { return d.Agent == watchdogonly.Name }

// onlyWatchdog reports whether a node has fence devices, and all of them rely on its watchdog alone.
func onlyWatchdog(devices []fencing.Device, node string) (only bool) {
	for _, d := range devices {
		if _, _, ok := d.Plug(node); ok && !d.Disabled {
			if only = isWatchdog(d); !only {
				break
			}
		}
	}
	return only
}

// AwaitsAnswers reports whether a member that is still there has yet to answer a test.
func AwaitsAnswers(st *state.State, test state.FenceTest) bool {
	return slices.ContainsFunc(test.Asked, func(name string) bool {
		n := st.Nodes[name]
		return n != nil && n.Phase == state.PhaseMember && test.Awaits(name, st.Clock)
	})
}

// FenceTest describes a test with the answers so far.
func FenceTest(t state.FenceTest) *apitypes.FenceTest {
	out := &apitypes.FenceTest{Target: t.Target, At: lookup.Time(t.At)}
	for _, name := range t.Asked {
		answer, answered := t.Answers[name]
		out.OK = out.OK || answer.OK
		out.Nodes = append(out.Nodes, apitypes.FenceTestFrom{Node: name, Answered: answered, TestAnswer: answer})
	}
	return out
}

// proofLife is how long a successful test counts. Passwords expire, firmware changes and cables are moved.
const proofLife = 30 * 24 * time.Hour

// fenceTrials finds the nodes whose fencing has failed its last trial, or was not tried for too long.
// A node whose last trial failed is unprotected until one succeeds.
func fenceTrials(b *report.Builder) {
	late := map[string][]string{}
	for i := range b.Out.Nodes {
		n := &b.Out.Nodes[i]
		st := b.State.Nodes[n.Name]
		if st == nil || len(b.State.Nodes) < 2 || n.Remote || !fences(b) || n.Unprotected != "" {
			continue
		}
		if last := LastTrial(b.State, n.Name); last.Fault != "" && last.At > st.Proven.At && b.State.Fencing[n.Name] == nil {
			next := "fix the cause, then run"
			if b.State.Config.At > last.At {
				next = "the configuration has changed since then, so try again"
			}
			n.Unprotected = fmt.Sprintf("fencing of %s failed its last %s", n.Name, last.Kind)
			b.Warn(TrialFailed, "fencing of %s failed its last %s at %s (%s): if it is lost, its resources may not start elsewhere; %s: crm fence test %s",
				n.Name, last.Kind, lookup.Time(last.At).Format(lookup.TimeFormat), last.Fault, next, n.Name).On(n.Name).WithFix("crm fence test " + n.Name)
			continue
		}
		if st.Proven.At == 0 {
			if what := untested(b, n.Name); what != "" {
				late[what] = append(late[what], n.Name)
			}
			continue
		}
		n.Proven = &apitypes.FenceProof{At: lookup.Time(st.Proven.At), By: st.Proven.By, Fenced: st.Proven.Fenced}
		if b.Now.Sub(n.Proven.At) > proofLife {
			late["was not tested for 30 days"] = append(late["was not tested for 30 days"], n.Name)
		}
	}
	for _, what := range mapkeys.Sorted(late) {
		test := "crm fence test " + late[what][0]
		b.Warn(Untested, "fencing of %s %s: %s (this queries the devices, and switches nothing off)", strings.Join(late[what], ", "), what, test).On(lists.Only(late[what])).WithFix(test)
	}
}

// fenceTrial is a use of the devices for a node.
type fenceTrial struct {
	Kind  string // "test" or "attempt"
	At    int64
	Fault string // the first one; "" if the node was fenced, or could have been
}

// LastTrial is the newest answered test or real attempt. A person's confirmation or a reboot says nothing of the devices.
func LastTrial(s *state.State, node string) (last fenceTrial) {
	for _, f := range s.FenceLog {
		switch {
		case f.Target != node:
		case !f.OK:
			last = fenceTrial{"attempt", f.Ended, cmp.Or(f.Error, "no device succeeded")}
		case f.Receipt != nil && (f.Receipt.Class == fencing.Power || f.Receipt.Class == fencing.Fabric || f.Receipt.Class == fencing.Lease):
			last = fenceTrial{"attempt", f.Ended, ""}
		}
	}
	for _, test := range s.FenceTests {
		if test.Target == node && test.At > last.At && len(test.Answers) > 0 && !AwaitsAnswers(s, test) {
			last = fenceTrial{"test", test.At, firstFault(test)}
		}
	}
	return last
}

// firstFault is "" if a member could have fenced the target of an answered test.
func firstFault(test state.FenceTest) string {
	if FenceTest(test).OK {
		return ""
	}
	from := slices.Min(slices.Collect(maps.Keys(test.Answers)))
	answer := test.Answers[from]
	if i := slices.IndexFunc(answer.Devices, func(d state.DeviceAnswer) bool { return !d.OK }); i >= 0 {
		return fmt.Sprintf("%s on %s: %s", answer.Devices[i].Device, from, answer.Devices[i].Text)
	}
	return from + ": " + strings.Join(answer.Problems, "; ")
}

// untested words the warning for a node without a proof. It is "" while the node is being fenced.
func untested(b *report.Builder, node string) string {
	switch {
	case b.State.Fencing[node] != nil:
		return ""
	case slices.ContainsFunc(b.State.FenceLog, func(f state.FenceRecord) bool { return f.Target == node && f.OK }):
		return "was not tested since its devices were changed"
	}
	return "was never tested"
}

// fences reports whether the cluster fences a lost node.
func fences(b *report.Builder) bool { return b.Out.Options.Fencing && !b.Out.Options.FencingUnneeded }
