package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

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
func (b *builder) fenceTrials() {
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
			b.warn(TrialFailed, "fencing of %s failed its last %s at %s (%s): if it is lost, what it runs may not start elsewhere; %s: crm fence test %s",
				n.Name, last.Kind, lookup.Time(last.At).Format(lookup.TimeFormat), last.Fault, next, n.Name).on(n.Name).fix("crm fence test " + n.Name)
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
	for _, what := range mapkeys.Sorted(late) {
		test := "crm fence test " + late[what][0]
		b.warn(Untested, "fencing of %s %s: %s (that asks the devices, and switches nothing off)", strings.Join(late[what], ", "), what, test).on(only(late[what])).fix(test)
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

// untested words the warning for a node without a proof. It is "" while the node is being fenced.
func (b *builder) untested(node string) string {
	switch {
	case b.state.Fencing[node] != nil:
		return ""
	case slices.ContainsFunc(b.state.FenceLog, func(f state.FenceRecord) bool { return f.Target == node && f.OK }):
		return "was not tested since its devices were changed"
	}
	return "was never tested"
}
