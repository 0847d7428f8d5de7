package state

import "github.com/holdfast-ha/holdfast/internal/mapkeys"

// Unfencing is the progress of giving a node the access that fabric fencing removes, such
// as a disk reservation or a switch port. It belongs to one boot.
type Unfencing struct {
	Index       uint64 `json:"index,omitempty"`       // of the latest order; older decisions are void
	Incarnation uint64 `json:"incarnation,omitempty"` // of the daemon that was told
	Attempt     int    `json:"attempt,omitempty"`
	Running     bool   `json:"running,omitempty"`
	Devices     string `json:"devices,omitempty"` // as they were then, see forNode
	Done        int64  `json:"done,omitempty"`    // Unix seconds; 0: it is not unfenced
	Since       int64  `json:"since,omitempty"`   // end of the latest attempt, by the node's clock
	Retry       int64  `json:"retry,omitempty"`   // not before, Unix milliseconds
	LastError   string `json:"last-error,omitempty"`
}

// Unfence tells a member to unfence itself. The attempt must be one higher than the last
// one. Seen is the state's index on which it was decided that no resource that requires
// unfencing runs there.
type Unfence struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Attempt     int    `json:"attempt"`
	Seen        uint64 `json:"seen"`
}

// Unfenced is the outcome of one attempt, from the node itself. It is sent only after the
// attempt has ended completely.
type Unfenced struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Attempt     int    `json:"attempt"`
	Error       string `json:"error,omitempty"`
	Retry       int64  `json:"retry,omitempty"` // not before, Unix milliseconds
}

// unfence begins an attempt.
//
// A machine may pause at any moment, be fenced meanwhile, and then continue where it was.
// So its "on" can come after the "off", and no earlier check prevents that.
//
// Invariant: a late "on" is harmless, because while one may be pending, no resource that
// requires unfencing runs or starts on the node.
//
//   - It is ordered by a decision that found all such resources stopped, and refused if
//     anything is under way there, or has changed since. Where the node had access before,
//     that decision has probed the resources in an unknown state.
//   - A decision from before the order begins nothing there ([transition.mayBegin]), and a
//     later one finds the node not unfenced until the attempt has ended.
//   - The node itself ends an attempt before it begins the next one, and what an
//     earlier daemon left of one, too.
//   - A boot that was fenced never joins again, so it is not unfenced again, either.
func (t *transition) unfence(c *Unfence) *Refusal {
	n := t.s.Nodes[c.Node]
	if r := present(n, c.Node, c.Boot, c.Incarnation); r != nil {
		return r
	}
	u := n.Unfencing
	switch {
	case t.s.Fencing[c.Node] != nil:
		return refuse(Conflict, "node %s is being fenced", c.Node)
	case u.Running && u.Incarnation == c.Incarnation:
		return refuse(Conflict, "node %s is already being unfenced", c.Node)
	case c.Attempt != u.Attempt+1:
		return refuse(Stale, "attempt %d to unfence node %s is out of sequence", c.Attempt, c.Node)
	case t.s.Changed["config"] > c.Seen || n.Joined > c.Seen:
		return refuse(Stale, "the request to unfence node %s is outdated: the configuration has changed or the node has rejoined since log index %d", c.Node, c.Seen)
	}
	for _, id := range mapkeys.Sorted(t.s.Pending) {
		if op := t.s.Pending[id]; op.Node == c.Node && Changes(op.Action.Task) {
			return refuse(Conflict, "node %s cannot be unfenced while operation %s is in flight there", c.Node, op.Key)
		}
	}
	for _, name := range mapkeys.Sorted(n.History) {
		if at := t.s.Changed["rsc:"+name]; at > c.Seen {
			return refuse(Stale, "the request to unfence node %s is outdated: it was made at log index %d, but %s changed at index %d", c.Node, c.Seen, name, at)
		}
	}
	t.node(c.Node).Unfencing = Unfencing{
		Index: t.s.Index, Incarnation: c.Incarnation, Attempt: c.Attempt, Running: true, Devices: forNode(unfencers(t.s.Config.Policy), c.Node),
		LastError: u.LastError, // until one succeeds
	}
	return nil
}

// Unsettled reports whether an operation that can start or stop something is in flight on a node.
func (s *State) Unsettled(node string) bool {
	for _, op := range s.Pending {
		if op.Node == node && Changes(op.Action.Task) {
			return true
		}
	}
	return false
}

// present refuses a command unless it names the node's current boot and incarnation and the
// node is a member.
func present(n *Node, name string, boot, incarnation uint64) *Refusal {
	if n == nil || n.Phase != PhaseMember || n.Boot != boot || n.Incarnation != incarnation {
		return refuse(Stale, "the sender (boot number %d, daemon instance %d of node %s) is not a member", boot, incarnation, name)
	}
	return nil
}

// unfenced ends an attempt. The result of a lost node is accepted too, because the node may
// return and would not be asked again. It is refused once a fencing has begun
// ([transition.cutOff]).
func (t *transition) unfenced(c *Unfenced) *Refusal {
	n := t.s.Nodes[c.Node]
	if n == nil || n.Boot != c.Boot {
		return refuse(Stale, "outdated request: %d is no longer the current boot number of node %s", c.Boot, c.Node)
	}
	u := n.Unfencing
	if !u.Running || u.Attempt != c.Attempt || u.Incarnation != c.Incarnation {
		return refuse(Stale, "attempt %d to unfence node %s has already finished", c.Attempt, c.Node)
	}
	u.Running, u.Since, u.Retry, u.LastError = false, t.c.At, c.Retry, c.Error
	if c.Error == "" {
		u.Done = max(t.c.At/1000, 1)
	}
	t.node(c.Node).Unfencing = u
	return nil
}

// cutOff marks a node as no longer unfenced when a fencing begins. If the fencing fails
// halfway and the node returns, it must be unfenced again.
func (t *transition) cutOff(node string) {
	if u := t.s.Nodes[node].Unfencing; u != (Unfencing{}) {
		t.node(node).Unfencing = Unfencing{Index: u.Index, Attempt: u.Attempt}
	}
}

// forgetUnfencingErrors ends the errors of devices that a change has removed or corrected.
func (t *transition) forgetUnfencingErrors() {
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if u := t.s.Nodes[name].Unfencing; u.LastError != "" && u.Devices != forNode(unfencers(t.s.Config.Policy), name) {
			t.node(name).Unfencing.LastError = ""
		}
	}
}

// hasAccess says whether a node has access, by the devices that are configured now.
func (n *Node) hasAccess(devices string) bool {
	return n.Unfencing.Done != 0 && n.Unfencing.Devices == devices
}

// hadAccess says whether a node that needs unfencing had access earlier in this boot: by
// other devices, or until a fencing began. What ran there then may run still.
func (n *Node) hadAccess() bool {
	u := n.Unfencing
	return u.Done != 0 || u.Attempt > 0 && u.Incarnation == 0 // the latter is what cutOff leaves
}
