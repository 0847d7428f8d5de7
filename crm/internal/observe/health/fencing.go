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
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// AwaitsAnswers reports whether a member that is still there has yet to answer a test.
func AwaitsAnswers(st *state.State, test state.FenceTest) bool {
	return slices.ContainsFunc(test.Asked, func(name string) bool {
		n := st.Nodes[name]
		return n != nil && n.Phase == state.PhaseMember && test.Awaits(name, st.Clock)
	})
}

func FenceTest(t state.FenceTest) *apitypes.FenceTest {
	out := &apitypes.FenceTest{Target: t.Target, At: lookup.Time(t.At)}
	for _, name := range t.Asked {
		answer, answered := t.Answers[name]
		out.OK = out.OK || answer.OK
		out.Nodes = append(out.Nodes, apitypes.FenceTestFrom{Node: name, Answered: answered, TestAnswer: answer})
	}
	return out
}

// proofLife is how long a proof is trusted: passwords run out, firmware is
// changed, cables are moved.
const proofLife = 30 * 24 * time.Hour

// proofs warns of nodes whose fencing was not tried for too long. Of one that no
// device can fence there is more to say than that. A node whose last trial failed is
// unprotected until one succeeds.
func (b *statusBuilder) proofs() {
	late := map[string][]string{}
	for i := range b.out.Nodes {
		n := &b.out.Nodes[i]
		st := b.state.Nodes[n.Name]
		if st == nil || len(b.state.Nodes) < 2 || n.Remote || !b.out.Options.Fencing || n.Unprotected != "" {
			continue
		}
		if last := LastTrial(b.state, n.Name); last.Fault != "" && last.At > st.Proven.At && b.state.Fencing[n.Name] == nil {
			next := "mend that, then"
			if b.state.Config.At > last.At {
				next = "the configuration has changed since, so try again"
			}
			n.Unprotected = fmt.Sprintf("fencing of %s failed its last %s", n.Name, last.Kind)
			b.warn("fencing of %s failed its last %s at %s (%s): if it is lost, what it runs may not start elsewhere; %s: crm fence test %s",
				n.Name, last.Kind, lookup.Time(last.At).UTC().Format("2006-01-02 15:04:05 UTC"), last.Fault, next, n.Name)
			continue
		}
		if st.Proven.At == 0 {
			if what := b.untested(n.Name); what != "" {
				late[what] = append(late[what], n.Name)
			}
			continue
		}
		n.Proven = &apitypes.FenceProof{At: lookup.Time(st.Proven.At), By: st.Proven.By, Fenced: st.Proven.Fenced}
		if b.now.Sub(n.Proven.At) > proofLife {
			late["was not tested for 30 days"] = append(late["was not tested for 30 days"], n.Name)
		}
	}
	for _, what := range slices.Sorted(maps.Keys(late)) {
		b.warn("fencing of %s %s: crm fence test %s (that asks the devices, and switches nothing off)", strings.Join(late[what], ", "), what, late[what][0])
	}
}

// fenceTrial is a use of the devices for a node.
type fenceTrial struct {
	Kind  string // "test" or "attempt"
	At    int64
	Fault string // the first one; "" if the node was fenced, or could have been
}

// LastTrial is the newest answered test or real attempt. A person's word, or a reboot of the node,
// says nothing of the devices.
func LastTrial(s *state.State, node string) (last fenceTrial) {
	for _, f := range s.FenceLog {
		switch {
		case f.Target != node:
		case !f.OK:
			last = fenceTrial{"attempt", f.Ended, cmp.Or(f.Error, "no device succeeded")}
		case f.Receipt != nil && (f.Receipt.Class == fencing.Power || f.Receipt.Class == fencing.Fabric):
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

// untested is what to say of a node that was never seen to be one that can be fenced. While it
// is being fenced, "" leaves it to the account of that.
func (b *statusBuilder) untested(node string) string {
	switch {
	case b.state.Fencing[node] != nil:
		return ""
	case slices.ContainsFunc(b.state.FenceLog, func(f state.FenceRecord) bool { return f.Target == node && f.OK }):
		return "was not tested since its devices were changed"
	}
	return "was never tested"
}

// lateHeartbeat is how long after a fencing a heartbeat may be one that was already on its way.
const lateHeartbeat = 3 * time.Second

// doubts lists the fence devices that were wrong, and the nodes that run although they were fenced.
func (b *statusBuilder) doubts() {
	for _, d := range b.state.FenceDoubts {
		b.out.FenceDoubts = append(b.out.FenceDoubts, apitypes.FenceDoubt{Device: d.Device, Target: d.Target, Hit: d.Hit, Foreign: d.Foreign, Text: d.Text, At: lookup.Time(d.At)})
	}
	for _, m := range b.cluster.Members {
		n := b.state.Nodes[m.Name]
		if n != nil && n.Phase == state.PhaseDown && n.Fenced && m.State == "up" && m.Boot == n.Boot && (m.Name == b.cluster.Self || m.LastHeard.Sub(lookup.Time(n.Since)) > lateHeartbeat) {
			b.warn("node %s was fenced and still runs: it can join again only after a reboot", m.Name)
		}
	}
}

// unarmed warns of nodes that only their watchdog could fence, and whose watchdog is not armed.
// Such a fence device starts and answers all the same: it does nothing but wait.
func (b *statusBuilder) unarmed() {
	devices := fencejob.Devices(b.state.Config.Policy)
	if !b.out.Options.Fencing || !slices.ContainsFunc(devices, isWatchdog) {
		return
	}
	for i := range b.out.Nodes {
		n := &b.out.Nodes[i]
		if n.Unprotected != "" || !RestsOnUnarmed(b.state, devices, n.Name) {
			continue
		}
		n.Unprotected = UnarmedText(n.Name)
		b.out.Unprotected = append(b.out.Unprotected, n.Unprotected)
		b.warn("%s", n.Unprotected)
	}
}

func UnarmedText(node string) string {
	return fmt.Sprintf("only its watchdog could fence %s, and that is not armed: if it is lost, nothing that it runs starts elsewhere", node)
}

func RestsOnUnarmed(s *state.State, devices []fencing.Device, node string) bool {
	n := s.Nodes[node]
	return n != nil && n.Phase != state.PhaseDown && n.Watchdog.TimeoutMS == 0 && onlyWatchdog(devices, node)
}

// LeftUnarmed are the nodes that a change leaves with nothing but a watchdog device which they have
// already, and which is not armed.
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
