package state

import "github.com/holdfast-ha/holdfast/internal/mapkeys"

// Shutdown is a stop of the whole cluster. All members begin to leave in one entry, so that nothing moves, and
// have left in another, so that each can be fenced by the others until nothing is left to stop.
//
// It is forgotten at the first join after it is over, and at a cold start: who switches all machines on wants
// them to work.
type Shutdown struct {
	// Ready are the incarnations of the daemons that have ended their lock holders, by node. They end with the cluster.
	Ready map[string]uint64 `json:"ready,omitempty"`
	Over  bool              `json:"over,omitempty"` // all members have left
}

// UnderWay says whether the cluster is being stopped. The receiver may be nil.
func (s *Shutdown) UnderWay() bool { return s != nil && !s.Over }

// Ends says whether the cluster has stopped with a daemon, which has to end too. The receiver may be nil.
func (s *Shutdown) Ends(node string, incarnation uint64) bool {
	return s != nil && s.Over && incarnation != 0 && s.Ready[node] == incarnation
}

// SetShutdown begins a stop of the whole cluster. With one of its fields it takes a later step.
type SetShutdown struct {
	Cancel bool `json:"cancel,omitempty"` // an operator takes it back

	// Ready is a member's word that its daemon, Incarnation, guards no lock any more.
	Ready       string `json:"ready,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`

	// Left is the controller's finding that all members may go.
	Left []Left `json:"left,omitempty"`
}

// shutdownReason is the LeaveReason of the nodes that leave with the cluster.
const shutdownReason = "the whole cluster stops"

func (t *transition) setShutdown(c *SetShutdown) *Refusal {
	switch underWay := t.s.Shutdown.UnderWay(); {
	case !c.Cancel && c.Ready == "" && len(c.Left) == 0:
		t.beginShutdown()
	case !underWay:
		return refuse(Conflict, "the cluster is not being stopped")
	case c.Cancel:
		t.cancelShutdown()
	case c.Ready != "":
		return t.readyForShutdown(c.Ready, c.Incarnation)
	default:
		return t.finishShutdown(c.Left)
	}
	return nil
}

func (t *transition) beginShutdown() {
	if t.s.Shutdown.UnderWay() {
		return
	}
	t.s.Shutdown = &Shutdown{}
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if t.s.Nodes[name].Phase == PhaseMember {
			t.leaveWithCluster(t.node(name))
		}
	}
	t.touch("nodes")
	t.audit(AuditRecord{}, shutdownReason)
}

func (t *transition) leaveWithCluster(n *Node) {
	if t.s.Shutdown.UnderWay() && !n.Leaving {
		n.Leaving, n.LeaveReason = true, shutdownReason
	}
}

func (t *transition) cancelShutdown() {
	t.s.Shutdown = nil
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if t.s.Nodes[name].LeaveReason == shutdownReason {
			n := t.node(name)
			n.Leaving, n.LeaveReason = false, ""
		}
	}
	t.touch("nodes")
	t.audit(AuditRecord{}, "the cluster shutdown was cancelled")
}

func (t *transition) readyForShutdown(node string, incarnation uint64) *Refusal {
	if n := t.s.Nodes[node]; n == nil || n.Phase != PhaseMember || n.Incarnation != incarnation {
		return refuse(Stale, "the sender (daemon instance %d of node %s) is not a member", incarnation, node)
	}
	t.s.Shutdown = &Shutdown{Ready: clone(t.s.Shutdown.Ready)}
	t.s.Shutdown.Ready[node] = incarnation
	return nil
}

// finishShutdown takes all members out.
//
// Invariant: all leave or none does, and none while a node is being fenced.
func (t *transition) finishShutdown(all []Left) *Refusal {
	if len(t.s.Fencing) > 0 {
		return refuse(Conflict, "a node is being fenced")
	}
	for i := range all { // before the first one goes, which is a change to the others
		if refused := t.mayGo(&all[i]); refused != nil {
			return refused
		}
	}
	for i := range all {
		t.takeOut(&all[i])
	}
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if t.s.Nodes[name].Phase == PhaseMember {
			return refuse(Stale, "node %s is still a member", name)
		}
	}
	t.s.Shutdown = &Shutdown{Ready: t.s.Shutdown.Ready, Over: true}
	return nil
}
