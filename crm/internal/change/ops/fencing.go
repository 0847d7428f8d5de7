package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// fence asks for the fencing of a node. The controller picks the executor.
func (r *Request) fence(name string, req apitypes.NodeRequest) (*apitypes.Change, error) {
	if n := r.Backend.State().Nodes[name]; n != nil && n.Fenced { // it may have rejoined without this node's knowledge
		if err := r.CatchUp(r.Ctx); err != nil {
			return nil, err
		}
	}
	n, err := r.node(name)
	if err != nil {
		return nil, err
	}
	st := r.Backend.State()
	if f := st.Fencing[name]; f != nil {
		return nil, apitypes.Errorf(apitypes.Exists, "node %s is being fenced already (%s)", name, f.Reason)
	}
	left := n.Phase == state.PhaseDown
	if left && n.Fenced && slices.ContainsFunc(r.Backend.Cluster().Members, func(m apitypes.Member) bool { return m.Name == name && m.State == "up" && m.Boot == n.Boot }) {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s is recorded as fenced, but still runs: reboot it manually, and try again when it is online", name)
	}
	if left && n.Fenced {
		return &apitypes.Change{
			Index: st.Index, Object: name, DryRun: r.DryRun, Text: "node " + name + " was fenced and has not rejoined" + nothingChanges,
			Notes: []string{"the machine may have been switched on after it was fenced: check its power state before you work on it"},
		}, nil
	}
	if left && len(n.Kept) == 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s left cleanly or was already fenced, so there is nothing to fence; if it should be a member, check 'journalctl -u holdfast' there, or reboot it", name)
	}
	if err := canFence(st, name); err != nil {
		return nil, err
	}
	who := r.By
	begin := &state.FenceBegin{
		Target: name, Boot: n.Boot, Action: policy.TaskReboot, Requested: who,
		Reason: "requested by " + who, Left: left, Manual: true,
	}
	if req.Off {
		begin.Action = policy.TaskOff
	}
	if req.Reason != "" {
		begin.Reason += ": " + plain.OneLine(req.Reason)
	}
	return r.Submit(ofNodes(guard.Fence, name, req.AcceptHalt, "node "+name+" will be fenced ("+begin.Action+")", state.Command{FenceBegin: begin}))
}

// canFence refuses what can not work: nobody to do it, or nothing to do it with.
func canFence(st *state.State, name string) error {
	if len(st.OthersAtWork(name)) == 0 {
		return apitypes.Errorf(apitypes.NotApplicable, "no other node is available to fence %s, and a node cannot confirm its own fencing", name)
	}
	if !st.HasDeviceFor(name) {
		return apitypes.Errorf(apitypes.NotApplicable, "no fence device can fence %s: add a fence block with targets = [%s]", name, name)
	}
	return nil
}

// takeOver is confirmOff on one of two nodes: there is no majority to tell, and the
// confirmation makes this node one.
func (r *Request) takeOver(name string, req apitypes.NodeRequest, c apitypes.Cluster) (*apitypes.Change, error) {
	if name == c.Self {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s cannot confirm that it is itself powered off", name)
	}
	if (c.Alone == apitypes.AloneWaiting || c.Alone == apitypes.AloneNotYet) && !req.AcceptLoss && !slices.Contains(c.Awaited, name) {
		return nil, unsafe(MayLoseChanges, name, "node %s may have newer changes than this node: switch it on, or if it is permanently lost, run: crm node confirm-off %[1]s --accept-loss", name)
	}
	who := r.By
	spec := fencing.Spec{ID: fencing.OpID("manual-" + name), Target: name, Boot: r.newestBoot(name), Action: fencing.Off}
	word := fencing.ManualConfirm{Who: who, Typed: req.Typed, Forced: req.Forced}
	receipt, err := fencing.ManualReceipt(spec, word, r.Backend.Heartbeat(name), time.Now())
	if err != nil {
		return nil, unsafe(MayBeOn, name, "%v", err)
	}
	if err := r.silent(r.Ctx, name, word); err != nil {
		return nil, err
	}
	done := &apitypes.Change{Changed: true, Text: "node " + name + " is off, as confirmed by " + who + ", and node " + c.Self + " continues alone", Object: name, DryRun: r.DryRun}
	if done.DryRun {
		return done, nil
	}
	ctx, cancel := context.WithTimeout(r.Ctx, ChangeLimit)
	defer cancel()
	if err := r.Backend.TakeOver(ctx, receipt, who, req.AcceptLoss); err != nil {
		return nil, unsafe(MayLoseChanges, name, "node %s cannot continue alone: %v", c.Self, err)
	}
	done.Index = r.Backend.State().Index
	return done, nil
}

// newestBoot is the last one that anybody here has heard of.
func (s *Service) newestBoot(name string) uint64 {
	boot := uint64(0)
	if n := s.Backend.State().Nodes[name]; n != nil {
		boot = n.Boot
	}
	for _, m := range s.Backend.Cluster().Members {
		if m.Name == name {
			boot = max(boot, m.Boot)
		}
	}
	return boot
}

// confirmOff takes a person's word that a lost node is off.
func (r *Request) confirmOff(name string, req apitypes.NodeRequest) (*apitypes.Change, error) {
	n, err := r.node(name)
	if err != nil {
		return nil, err
	}
	if c := r.Backend.Cluster(); !c.Quorum && c.Alone != "" {
		return r.takeOver(name, req, c)
	}
	if n.Phase != state.PhaseLost && len(n.Kept) == 0 {
		if n.Phase == state.PhaseMember && name != r.Backend.Self() && !r.Backend.Cluster().Quorum {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "this node has no quorum, so it cannot record that %s is off: %s", name, r.Backend.Cluster().WithoutQuorum())
		}
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s is not lost (state: %s), so no confirmation is needed", name, n.Phase)
	}
	// Invariant: nobody's word makes a machine off that is answering this very request.
	if name == r.Backend.Self() {
		return nil, unsafe(MayBeOn, name, "cannot confirm that %s is off, because this command is running on that node; its resources would be started twice", name)
	}
	who := r.By
	spec := fencing.Spec{ID: fencing.OpID("manual-" + name), Target: name, Boot: n.Boot, Action: fencing.Off}
	if f := r.Backend.State().Fencing[name]; f != nil {
		spec.ID = fencing.OpID(f.ID)
	}
	word := fencing.ManualConfirm{Who: who, Typed: req.Typed, Forced: req.Forced}
	receipt, err := fencing.ManualReceipt(spec, word, r.Backend.Heartbeat(name), time.Now())
	if err != nil {
		return nil, unsafe(MayBeOn, name, "%v", err)
	}
	if err := r.silent(r.Ctx, name, word); err != nil {
		return nil, err
	}
	cmd := state.Command{FenceConfirm: &state.FenceConfirm{Target: name, Boot: n.Boot, Receipt: receipt, Manual: true}}
	return r.Submit(ofNodes(guard.Fence, name, false, "node "+name+" is off, as confirmed by "+who, cmd))
}

// A person may say that a machine is off, and what ran there starts elsewhere. Invariant: a
// machine that answers is on, whatever the operator says. Heartbeats alone do not show it:
// a member that has removed this node sends it none, and a daemon may have ended where its
// services go on.

// allSilent refuses to recover while one of the others answers. There is no way to insist.
func (s *Service) allSilent(ctx context.Context, others []string) error {
	found := make([]string, len(others))
	var asked sync.WaitGroup
	for i, name := range others {
		asked.Go(func() {
			if how := s.Backend.ProbeHost(ctx, name); how != "" {
				found[i] = name + " is on: " + how + ". "
			}
		})
	}
	asked.Wait()
	text := strings.Join(found, "")
	if text == "" {
		return nil
	}
	if a := s.Backend.Cluster().Alone; a.Refused() {
		return unsafe(MayBeOn, "", "%sNothing was recovered; %s", text, a)
	}
	return unsafe(MayBeOn, "", "%sNothing was recovered: switch off the running nodes, or find out why this node cannot form a quorum with them", text)
}

// silent refuses a person's word that one node is off while it answers, unless the person
// insists twice, as with a heartbeat (see [fencing.CheckManual]): another machine may have taken
// its address.
func (s *Service) silent(ctx context.Context, name string, word fencing.ManualConfirm) error {
	if word.Forced >= 2 {
		return nil
	}
	if s.Backend.Cluster().Unaddressed() {
		return unsafe(MayBeOn, name, "%s may be on: this machine lacks its own address and cannot hear it; see 'crm status', or use --insist --insist", name)
	}
	if how := s.Backend.ProbeHost(ctx, name); how != "" {
		return unsafe(MayBeOn, name, "%s is on: %s; switch it off first, or start its daemon; if you are sure that a different machine responded, use --insist --insist", name, how)
	}
	return nil
}

// testLimit is how long a test of fencing waits for answers: a device that is
// away uses up the time of each question.
const testLimit = 5 * time.Minute

// FenceLevels says how this node would fence another one.
func (r *Request) FenceLevels(node string) (*apitypes.FenceLevels, error) {
	if _, err := r.node(node); err != nil {
		return nil, err
	}
	return new(r.Backend.FenceLevels(r.Ctx, node)), nil
}

// TestFencing has every other member ask its devices, and waits for their
// answers. A member that is lost meanwhile is not waited for.
func (r *Request) TestFencing(node string) (*apitypes.FenceTest, error) {
	if _, err := r.node(node); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Ctx, testLimit)
	defer cancel()
	change, err := r.Record(node, "testing the fencing of "+node, state.Command{TestFencing: &state.TestFencing{Target: node}})
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("t%d", change.Index)
	for {
		changed := r.Backend.Changed()
		st := r.Backend.State()
		i := slices.IndexFunc(st.FenceTests, func(t state.FenceTest) bool { return t.ID == id })
		if i < 0 {
			return nil, apitypes.Errorf(apitypes.Stale, "the fencing test of %s was superseded by newer tests: run it again", node)
		}
		test := st.FenceTests[i]
		if !health.AwaitsAnswers(st, test) || ctx.Err() != nil {
			out := health.FenceTest(test)
			out.Time = health.FenceTime(st, r.Backend.Cluster(), node)
			return out, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-r.ended:
			return nil, apitypes.Errorf(apitypes.Unavailable, "the daemon is stopping: run the test again")
		}
	}
}

// CleanupFencing forgets failed fencings of a node, or of all: "-".
func (r *Request) CleanupFencing(node string) (*apitypes.Change, error) {
	of := "all nodes"
	if node == "-" {
		node = ""
	} else {
		of = node
	}
	ch := ofNodes(guard.Cleanup, node, false, "failed fencing attempts of "+of+" were cleared", state.Command{ForgetFencings: &state.ForgetFencings{Target: node}})
	ch.Already = "no failed fencing attempts of " + cmp.Or(node, "any node") + " are left to clear" + nothingChanges
	return r.Submit(ch)
}
