package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// testLimit is how long a test of fencing waits for answers: a device that is
// away uses up the time of each question.
const testLimit = 5 * time.Minute

// FenceTest says whether a node could be fenced, by which nodes and devices.
type FenceTest struct {
	Target string          `json:"target"`
	At     time.Time       `json:"at"`
	OK     bool            `json:"ok"` // at least one node could do it
	Nodes  []FenceTestFrom `json:"nodes"`
}

// FenceTestFrom is what one node found.
type FenceTestFrom struct {
	Node     string `json:"node"`
	Answered bool   `json:"answered"`
	state.TestAnswer
}

// FenceLevels is how one node would fence another one.
type FenceLevels struct {
	Target string       `json:"target"`
	From   string       `json:"from"`
	Levels []FenceLevel `json:"levels"`           // tried in this order
	Absent []string     `json:"absent,omitempty"` // devices that are in none, and why
}

// FenceLevel is a set of devices that must all succeed.
type FenceLevel struct {
	Index   int         `json:"index"`
	Devices []FenceStep `json:"devices"`
}

// FenceStep is what one device does.
type FenceStep struct {
	Device string `json:"device"`
	Class  string `json:"class"`
	Text   string `json:"text"`
}

func (s *Server) getFenceLevels(r *http.Request) (any, error) {
	node := r.PathValue("node")
	if _, err := s.node(node); err != nil {
		return nil, err
	}
	levels := s.backend.FenceLevels(r.Context(), node)
	return &levels, nil
}

// postFenceTest has every other member ask its devices, and waits for their
// answers. A member that is lost meanwhile is not waited for.
func (s *Server) postFenceTest(r *http.Request) (any, error) {
	node := r.PathValue("node")
	if _, err := s.node(node); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), testLimit)
	defer cancel()
	cmd := state.Command{By: author(r.Context()), TestFencing: &state.TestFencing{Target: node}}
	change, err := s.propose(ctx, cmd, node, "fencing of "+node+" is tested")
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("t%d", change.Index)
	for {
		changed := s.backend.Changed()
		st := s.backend.State()
		i := slices.IndexFunc(st.FenceTests, func(t state.FenceTest) bool { return t.ID == id })
		if i < 0 {
			return nil, errorf(Stale, "the test of %s gave way to newer ones: test it again", node)
		}
		test := st.FenceTests[i]
		if !awaitsAnswers(st, test) || ctx.Err() != nil {
			return fenceTest(test), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-s.ended:
			return nil, errorf(Unavailable, "the daemon ends: test it again")
		}
	}
}

// awaitsAnswers reports whether a member that is still there has yet to answer a test.
func awaitsAnswers(st *state.State, test state.FenceTest) bool {
	return slices.ContainsFunc(test.Asked, func(name string) bool {
		n := st.Nodes[name]
		return n != nil && n.Phase == state.PhaseMember && test.Awaits(name, st.Clock)
	})
}

// postFenceCleanup forgets failed fencings of a node, or of all: "-".
func (s *Server) postFenceCleanup(r *http.Request) (any, error) {
	node, of := r.PathValue("node"), "all nodes"
	if node == "-" {
		node = ""
	} else {
		of = node
	}
	return s.change(r, state.Command{ForgetFencings: &state.ForgetFencings{Target: node}}, node, "failed fencings of "+of+" are forgotten")
}

func fenceTest(t state.FenceTest) *FenceTest {
	out := &FenceTest{Target: t.Target, At: milli(t.At)}
	for _, name := range t.Asked {
		answer, answered := t.Answers[name]
		out.OK = out.OK || answer.OK
		out.Nodes = append(out.Nodes, FenceTestFrom{Node: name, Answered: answered, TestAnswer: answer})
	}
	return out
}

// FenceProof is when a node was last seen to be one that can be fenced.
type FenceProof struct {
	At     time.Time `json:"at"`
	By     string    `json:"by"`
	Fenced bool      `json:"fenced,omitempty"` // it was fenced, not only tested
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
		if last := lastTrial(b.state, n.Name); last.fault != "" && last.at > st.Proven.At && b.state.Fencing[n.Name] == nil {
			next := "mend that, then"
			if b.state.Config.At > last.at {
				next = "the configuration has changed since, so try again"
			}
			n.Unprotected = fmt.Sprintf("fencing of %s failed its last %s", n.Name, last.kind)
			b.warn("fencing of %s failed its last %s at %s (%s): if it is lost, what it runs may not start elsewhere; %s: crm fence test %s",
				n.Name, last.kind, milli(last.at).UTC().Format("2006-01-02 15:04:05 UTC"), last.fault, next, n.Name)
			continue
		}
		if st.Proven.At == 0 {
			if what := b.untested(n.Name); what != "" {
				late[what] = append(late[what], n.Name)
			}
			continue
		}
		n.Proven = &FenceProof{At: milli(st.Proven.At), By: st.Proven.By, Fenced: st.Proven.Fenced}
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
	kind  string // "test" or "attempt"
	at    int64
	fault string // the first one; "" if the node was fenced, or could have been
}

// lastTrial is the newest answered test or real attempt. A person's word, or a reboot of the node,
// says nothing of the devices.
func lastTrial(s *state.State, node string) (last fenceTrial) {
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
		if test.Target == node && test.At > last.at && len(test.Answers) > 0 && !awaitsAnswers(s, test) {
			last = fenceTrial{"test", test.At, firstFault(test)}
		}
	}
	return last
}

// firstFault is "" if a member could have fenced the target of an answered test.
func firstFault(test state.FenceTest) string {
	if fenceTest(test).OK {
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
