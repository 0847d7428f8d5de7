package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// postNode changes what operators want of a node.
func (s *Server) postNode(r *http.Request) (any, error) {
	change := s.changeNode
	if r.PathValue("verb") == "standby" {
		change = s.inTurn(change)
	}
	answer, err := s.once(r, change)
	return s.tellHeld(r, answer, err)
}

func (s *Server) changeNode(r *http.Request) (any, error) {
	var req apitypes.NodeRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	node, verb := r.PathValue("node"), r.PathValue("verb")
	if err := nodeFields.check(verb, req); err != nil {
		return nil, err
	}
	if slices.Contains(strings.Split(node, ","), "") {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a node's name is missing in %q", node)
	}
	yes, no := true, false
	set := func(text func(node string) string, c state.SetNode) (any, error) {
		c.Node, c.Also, _ = strings.Cut(node, ",")
		return s.change(r, state.Command{SetNode: &c}, node, ofEach(node, text))
	}
	if (verb == "online" || verb == "ready") && !dryRun(r) { // their sentences depend on the state
		if err := s.catchUp(r.Context()); err != nil {
			return nil, err
		}
	}
	switch verb {
	case "standby":
		return s.standby(r, node, req)
	case "online":
		online := state.SetNode{Standby: &no, StandbyReboot: &no}
		online.Node, online.Also, _ = strings.Cut(node, ",")
		if err := s.refuseUnservedReturn(r.Context(), req.Force, state.Command{SetNode: &online}); err != nil {
			return nil, err
		}
		return set(s.leaves("standby", func(n policy.NodeView) bool { return n.Standby }), online)
	case "maintenance":
		answer, err := set(goesTo("maintenance"), state.SetNode{Maintenance: &yes})
		return withNote(answer, s.staysOn(strings.Split(node, ","))), err
	case "ready":
		return set(s.leaves("maintenance", func(n policy.NodeView) bool { return n.Maintenance }), state.SetNode{Maintenance: &no})
	case "fence":
		return s.fence(r, node, req)
	case "confirm-off":
		return s.confirmOff(r, node, req)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "nobody knows how to %q a node", verb)
}

// staysOn tells a person who may have meant standby that services stay on some nodes. It is "" if they run none.
func (s *Server) staysOn(nodes []string) string {
	d, err := s.backend.Decision(time.Now())
	if err != nil {
		return ""
	}
	devices := lookup.FenceDevices(s.backend.State())
	for _, p := range d.Plan.Current {
		if lookup.Running(p) && !devices[p.Resource] && slices.Contains(nodes, p.Node) {
			return fmt.Sprintf("services stay on %s, and are not recovered; to move them away before a reboot, use 'crm node standby %[1]s' instead", p.Node)
		}
	}
	return ""
}

// ofEach says something of each of several nodes, which are separated by commas.
func ofEach(nodes string, text func(node string) string) string {
	var all []string
	for node := range strings.SplitSeq(nodes, ",") {
		all = append(all, text(node))
	}
	return strings.Join(all, "; ")
}

func goesTo(what string) func(node string) string {
	return func(node string) string { return "node " + node + " goes to " + what }
}

// leaves is what taking back standby or maintenance comes to: there may be none, or only that of the
// configuration's text, which no command for a node ends.
func (s *Server) leaves(what string, in func(policy.NodeView) bool) func(node string) string {
	return func(node string) string { return s.leavesText(node, what, in) }
}

func (s *Server) leavesText(node, what string, in func(policy.NodeView) bool) string {
	set := s.backend.State().Settings.Nodes[node]
	if what == "standby" && (set.Standby || set.StandbyReboot) || what == "maintenance" && set.Maintenance {
		return "node " + node + " leaves " + what
	}
	d, err := s.backend.Decision(time.Now())
	if err == nil && slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == node && in(n) }) {
		return "nobody has put node " + node + " into " + what + " by a command: the configuration keeps it there"
	}
	if err == nil && what == "standby" && slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == node && n.StandbyOnFail }) {
		return "node " + node + " is in standby because a resource failed there (on-fail = standby): 'crm resource cleanup --node " + node + "' ends it"
	}
	return "node " + node + " is not in " + what + ": nothing changes"
}

func (s *Server) node(name string) (*state.Node, error) {
	if n := s.backend.State().Nodes[name]; n != nil {
		return n, nil
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s: the cluster knows %s", name, strings.Join(s.knownNodes(), ", "))
}

// fence asks for the fencing of a node. The controller picks the executor.
func (s *Server) fence(r *http.Request, name string, req apitypes.NodeRequest) (any, error) {
	n, err := s.node(name)
	if err != nil {
		return nil, err
	}
	st := s.backend.State()
	if f := st.Fencing[name]; f != nil {
		return nil, apitypes.Errorf(apitypes.Exists, "node %s is being fenced already (%s)", name, f.Reason)
	}
	left := n.Phase == state.PhaseDown
	if left && n.Fenced && slices.ContainsFunc(s.backend.Cluster().Members, func(m apitypes.Member) bool { return m.Name == name && m.State == "up" && m.Boot == n.Boot }) {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s counts as fenced, but still runs: reboot it by hand, and try again when it is online", name)
	}
	if left && len(n.Kept) == 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s is down: there is nothing to fence; if its machine runs, 'journalctl -u holdfast' there says what it waits for, and a reboot brings it back", name)
	}
	if err := canFence(st, name); err != nil {
		return nil, err
	}
	if c := s.backend.Cluster(); !req.AcceptHalt && (slices.Contains(c.NeededNodes(), name) || soonNeeds(c, st, name)) {
		return nil, apitypes.Errorf(apitypes.Unsafe, "without node %s there is no majority: all services would stop until it is back, and nobody could try again if it stays off; wait for the others, or insist with --force", name)
	}
	who := author(r.Context())
	begin := &state.FenceBegin{
		Target: name, Boot: n.Boot, Action: policy.TaskReboot, Requested: who,
		Reason: "asked for by " + who, Left: left, Manual: true,
	}
	if req.Off {
		begin.Action = policy.TaskOff
	}
	if req.Reason != "" {
		begin.Reason += ": " + plain.OneLine(req.Reason)
	}
	return s.change(r, state.Command{FenceBegin: begin}, name, "node "+name+" will be fenced ("+begin.Action+")")
}

// canFence refuses what can not work: nobody to do it, or nothing to do it with.
func canFence(st *state.State, name string) error {
	if len(st.OthersAtWork(name)) == 0 {
		return apitypes.Errorf(apitypes.NotApplicable, "no other node is here to fence %s, and none can confirm its own end", name)
	}
	if !st.HasDeviceFor(name) {
		return apitypes.Errorf(apitypes.NotApplicable, "no fence device can fence %s: add a fence block with targets = [%s]", name, name)
	}
	return nil
}

// standby empties a node. It may be the last one, as when a whole cluster is shut down; a note says so.
func (s *Server) standby(r *http.Request, node string, req apitypes.NodeRequest) (any, error) {
	yes := true
	set, text := &state.SetNode{Standby: &yes}, ofEach(node, goesTo("standby"))
	if req.UntilReboot {
		set, text = &state.SetNode{StandbyReboot: &yes}, ofEach(node, goesTo("standby until it boots"))
	}
	set.Node, set.Also, _ = strings.Cut(node, ",")
	cmd := state.Command{SetNode: set}
	f, err := s.weigh(r.Context(), cmd, req.Force)
	if err != nil {
		return nil, err
	}
	stops := ""
	if f != nil {
		stops = f.leavesNoNode()
	}
	answer, err := s.change(r, cmd, node, text)
	if c, ok := answer.(*apitypes.Change); ok && err == nil && stops != "" && !c.DryRun { // the plan of a dry run shows it
		c.Notes = append(c.Notes, cmp.Or(f.stopsForGood(), stops+": 'crm node online "+strings.ReplaceAll(node, ",", " ")+"' takes that back"))
	}
	if c := s.backend.Cluster(); c.Voters > 2 && slices.Contains(c.NeededNodes(), set.Node) { // a reboot often follows
		answer = withNote(answer, "do not stop or reboot "+set.Node+" yet: while another node is away there is no majority without it, and all services would end")
	}
	return f.noted(answer), err
}

// takeOver is confirmOff on one of two nodes: there is no majority to tell, and the
// confirmation makes this node one.
func (s *Server) takeOver(r *http.Request, name string, req apitypes.NodeRequest, c apitypes.Cluster) (any, error) {
	if name == c.Self {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "this is node %s itself", name)
	}
	if (c.Alone == apitypes.AloneWaiting || c.Alone == apitypes.AloneNotYet) && !req.AcceptLoss {
		return nil, apitypes.Errorf(apitypes.Unsafe, "node %s may have gone on alone and acknowledged what is missing here: switch it on; if it never comes back: crm node confirm-off %[1]s --accept-loss", name)
	}
	who := author(r.Context())
	spec := fencing.Spec{ID: fencing.OpID("manual-" + name), Target: name, Boot: s.newestBoot(name), Action: fencing.Off}
	word := fencing.ManualConfirm{Who: who, Typed: req.Typed, Forced: req.Forced}
	receipt, err := fencing.ManualReceipt(spec, word, s.backend.Heartbeat(name), time.Now())
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%v", err)
	}
	if err := s.silent(r.Context(), name, word); err != nil {
		return nil, err
	}
	done := &apitypes.Change{Changed: true, Text: "node " + name + " is off, on the word of " + who + ", and node " + c.Self + " goes on alone", Object: name, DryRun: dryRun(r)}
	if done.DryRun {
		return done, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeLimit)
	defer cancel()
	if err := s.backend.TakeOver(ctx, receipt, who, req.AcceptLoss); err != nil {
		return nil, apitypes.Errorf(apitypes.Unsafe, "node %s does not go on alone: %v", c.Self, err)
	}
	done.Index = s.backend.State().Index
	return done, nil
}

// newestBoot is the last one that anybody here has heard of.
func (s *Server) newestBoot(name string) uint64 {
	boot := uint64(0)
	if n := s.backend.State().Nodes[name]; n != nil {
		boot = n.Boot
	}
	for _, m := range s.backend.Cluster().Members {
		if m.Name == name {
			boot = max(boot, m.Boot)
		}
	}
	return boot
}

// confirmOff takes a person's word that a lost node is off.
func (s *Server) confirmOff(r *http.Request, name string, req apitypes.NodeRequest) (any, error) {
	n, err := s.node(name)
	if err != nil {
		return nil, err
	}
	if c := s.backend.Cluster(); !c.Quorum && c.Alone != "" {
		return s.takeOver(r, name, req, c)
	}
	if n.Phase != state.PhaseLost && len(n.Kept) == 0 {
		if n.Phase == state.PhaseMember && name != s.backend.Self() && !s.backend.Cluster().Quorum {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "this node has no quorum, so it cannot record that %s is off: %s", name, s.backend.Cluster().WithoutQuorum())
		}
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s is not lost (it is: %s), so nothing waits for a confirmation", name, n.Phase)
	}
	// Invariant: nobody's word makes a machine off that is answering this very request.
	if name == s.backend.Self() {
		return nil, apitypes.Errorf(apitypes.Unsafe, "this is node %s, and it is on: what runs here would be started a second time elsewhere", name)
	}
	who := author(r.Context())
	spec := fencing.Spec{ID: fencing.OpID("manual-" + name), Target: name, Boot: n.Boot, Action: fencing.Off}
	if f := s.backend.State().Fencing[name]; f != nil {
		spec.ID = fencing.OpID(f.ID)
	}
	word := fencing.ManualConfirm{Who: who, Typed: req.Typed, Forced: req.Forced}
	receipt, err := fencing.ManualReceipt(spec, word, s.backend.Heartbeat(name), time.Now())
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%v", err)
	}
	if err := s.silent(r.Context(), name, word); err != nil {
		return nil, err
	}
	cmd := state.Command{FenceConfirm: &state.FenceConfirm{Target: name, Boot: n.Boot, Receipt: receipt, Manual: true}}
	return s.change(r, cmd, name, "node "+name+" is off, on the word of "+who)
}
