package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
)

// StartRoll begins a roll.
type StartRoll struct {
	roll.Spec
	Nodes []string `json:"nodes"` // in their order
}

// StepRoll is the leader's next step of a roll. It has one of To, Stop and Waits, or else ends a wait.
type StepRoll struct {
	Seen  uint64    `json:"seen"` // the index of the state on which it was decided
	Nodes []string  `json:"nodes,omitempty"`
	To    roll.Step `json:"to,omitempty"`
	Stop  string    `json:"stop,omitempty"` // the turns of Nodes have failed
	Waits string    `json:"waits,omitempty"`

	// What runs as a wave begins; see [roll.Baseline].
	Ran      map[string][]string `json:"ran,omitempty"`
	Promoted []string            `json:"promoted,omitempty"`

	Service  bool       `json:"service,omitempty"`   // the step is for [State.ServiceRoll]
	TimedOut bool       `json:"timed-out,omitempty"` // the cause of Stop
	Work     *roll.Work `json:"work,omitempty"`      // of the turn that begins
}

// ReportRoll is a node's report on its part of a roll.
type ReportRoll struct{ jobstate.Report }

// SteerRoll is an operator's request to a roll. Without Abort it lets a stopped roll go on.
type SteerRoll struct {
	Roll  uint64 `json:"roll"`
	Abort bool   `json:"abort,omitempty"`
	Skip  string `json:"skip,omitempty"`  // a node
	Again bool   `json:"again,omitempty"` // the failed turns start again
	File  string `json:"file,omitempty"`  // limits the retry of failed rollouts to the set of this path
}

// WhyNoRoll says why the cluster changes no node now, or is "".
func (s *State) WhyNoRoll() string {
	switch {
	case s.Config.Cluster.Fleet.Off:
		return "the configuration's fleet block forbids running commands on the nodes"
	case s.Shutdown != nil:
		return "a stop of the whole cluster was requested"
	}
	return ""
}

// InStandby says whether a setting keeps a node in standby.
func (s *State) InStandby(node string) bool {
	return s.Settings.Nodes[node].Standby || s.Settings.Nodes[node].StandbyReboot
}

// roll is a private copy of the roll, made on first use.
func (t *transition) roll() *roll.Roll {
	if t.once("roll") {
		own := **t.rollSlot()
		own.Turns, own.Moved, own.Waits = slices.Clone(own.Turns), t.s.Index, ""
		*t.rollSlot() = &own
	}
	return *t.rollSlot()
}

func (t *transition) rollSlot() **roll.Roll {
	if t.ofServices {
		return &t.s.ServiceRoll
	}
	return &t.s.Roll
}

func (t *transition) auditRoll(node, format string, args ...any) {
	t.audit(AuditRecord{Node: node}, "roll %d"+format, append([]any{(*t.rollSlot()).ID}, args...)...)
}

func (t *transition) startRoll(c *StartRoll) *Refusal {
	last, service := cmp.Or(t.s.Roll, &roll.Roll{}), cmp.Or(t.s.ServiceRoll, &roll.Roll{})
	switch t.ofServices = c.OfServices(); {
	case t.ofServices && t.s.ServiceRoll.Open():
		return refuse(Conflict, "roll %d (%s) is in progress: see 'crm roll status'", service.ID, service.What())
	case t.s.Roll.Working(), t.s.Roll.Open() && !t.ofServices:
		return refuse(Conflict, "roll %d has not finished: see 'crm roll status', or cancel it with 'crm roll abort'", last.ID)
	case t.s.WhyNoRoll() != "" && !t.ofServices:
		return refuse(Conflict, "%s", t.s.WhyNoRoll())
	case len(c.Nodes) == 0 || c.AtOnce < 1:
		return refuse(Invalid, "a roll requires a list of nodes and a batch size of at least 1")
	}
	r := &roll.Roll{ID: max(last.ID, service.ID) + 1, By: t.c.By, Spec: c.Spec, Began: t.c.At, Moved: t.s.Index, Token: last.Token}
	for _, node := range c.Nodes {
		if t.s.Nodes[node] == nil || r.Turn(node) != nil {
			return refuse(NoSuch, "node %.80s does not exist, or is listed twice", node)
		}
		r.Turns = append(r.Turns, roll.Turn{Node: node, Step: roll.Queued})
	}
	*t.rollSlot() = r
	t.auditRoll("", " on %s: %s", strings.Join(c.Nodes, ", "), c.What())
	return nil
}

// stepRoll takes the leader's step.
//
// Invariant: a step counts only for the roll, the nodes and the settings on which it was decided. So it may be
// proposed twice, and no node is taken out after another one was lost.
func (t *transition) stepRoll(c *StepRoll) *Refusal {
	t.ofServices = c.Service
	switch r := *t.rollSlot(); {
	case !r.Open() || max(r.Moved, t.s.Changed["nodes"], t.s.Changed["config"]) > c.Seen, !c.Service && c.To == roll.Draining && t.s.ServiceRoll.Open():
		return refuse(Stale, "this step of the roll is outdated: the roll or the cluster has changed since log index %d", c.Seen)
	case slices.ContainsFunc(c.Nodes, func(node string) bool {
		return r.Turn(node) == nil || t.s.Nodes[node] == nil && c.To != "" && !(c.Service && c.To.Over())
	}):
		return refuse(NoSuch, "some of the nodes %v are not part of roll %d", c.Nodes, r.ID)
	case c.Service && c.Stop != "":
		t.roll().TimedOut = r.TimedOut || c.TimedOut && r.Stopped == ""
		t.stopServiceRoll(c.Stop)
	case c.Service && c.To != "":
		return t.stepServiceTurn(c)
	case c.Stop != "":
		t.stopRoll(c.Nodes, c.Stop)
	case c.To == "":
		moved := r.Moved
		t.roll().Waits, t.roll().Moved = c.Waits, moved
	default:
		if c.To == roll.Draining {
			t.takeBaseline(c.Ran, c.Promoted)
		}
		for _, node := range c.Nodes {
			t.advance(t.roll().Turn(node), c.To)
		}
		t.concludeRoll()
	}
	return nil
}

func (t *transition) takeBaseline(ran map[string][]string, promoted []string) {
	b := roll.Baseline{Boots: map[string]uint64{}, Failures: map[string]int64{}, Ran: ran, Promoted: promoted}
	for name, n := range t.s.Nodes {
		if n.Phase == PhaseMember {
			b.Boots[name] = n.Boot
		}
		for key, f := range n.Failures {
			b.Failures[name+" "+key] = f.Last
		}
	}
	t.roll().Before = b
}

// advance brings a turn to a step, with all that belongs to that.
func (t *transition) advance(turn *roll.Turn, to roll.Step) {
	r := t.roll()
	t.enterStep(turn, to)
	turn.Failed = ""
	switch to {
	case roll.Draining:
		if r.Drain && !t.s.InStandby(turn.Node) { // a standby that is there already is not the roll's to end
			t.setOneNode(&SetNode{Node: turn.Node, Standby: new(true)})
			turn.Holds = true
		}
	case roll.Asking, roll.Running:
		r.Token = max(r.Token+1, uint64(t.c.At)) // so it also grows in a cluster that was built again
		turn.Token, turn.Boot, turn.End = r.Token, t.s.Nodes[turn.Node].Boot, jobstate.End{}
		if to == roll.Running {
			turn.Tried = true
			t.auditRoll(turn.Node, ": %s begins: %s", turn.Node, r.What())
		}
	case roll.Checking:
		r.Before.Boots = clone(r.Before.Boots)
		r.Before.Boots[turn.Node] = t.s.Nodes[turn.Node].Boot
		t.endHold(turn)
	case roll.Done:
		t.auditRoll(turn.Node, ": %s is done and healthy", turn.Node)
	}
}

func (t *transition) enterStep(turn *roll.Turn, to roll.Step) {
	if slices.Contains(roll.Out, turn.Step) {
		turn.TookMS = clone(turn.TookMS)
		turn.TookMS[turn.Step] = max(t.c.At-turn.Since, 0)
	}
	turn.Step, turn.Since = to, t.c.At
}

// endHold ends a standby that is the roll's own.
func (t *transition) endHold(turn *roll.Turn) {
	if turn.Holds {
		t.setOneNode(&SetNode{Node: turn.Node, Standby: new(false)})
	}
	turn.Holds = false
}

// spare gives a node back if nothing was done to it, since a recovery may need it.
func (t *transition) spare(turn *roll.Turn) {
	if turn.Step == roll.Draining || turn.Step == roll.Asking {
		t.advance(turn, roll.Queued)
	}
	if !turn.Tried {
		t.endHold(turn)
	}
}

func (t *transition) stopRoll(failed []string, why string) {
	r := t.roll()
	r.Stopped = cmp.Or(r.Stopped, why)
	t.auditRoll("", " stops: %s", why)
	for i := range r.Turns {
		if slices.Contains(failed, r.Turns[i].Node) {
			r.Turns[i].Failed = why
		}
		t.spare(&r.Turns[i])
	}
}

// concludeRoll ends a roll whose turns are all over.
func (t *transition) concludeRoll() {
	if r := t.roll(); r.Open() && !slices.ContainsFunc(r.Turns, func(turn roll.Turn) bool { return !turn.Step.Over() }) {
		r.Ended, r.Before = max(t.c.At, 1), roll.Baseline{}
		t.auditRoll("", " is done")
	}
}

// reportRoll takes the end of a node's command. As for a job, only the node's present daemon is believed.
func (t *transition) reportRoll(c *ReportRoll) *Refusal {
	n := t.s.Nodes[c.Node]
	if n == nil || n.Incarnation != c.Incarnation || t.s.Roll.Order(c.Node, n.Boot) == nil || t.s.Roll.Turn(c.Node).Token != c.Token {
		return refuse(Stale, "step %d of the roll has already finished, or the daemon of node %s has restarted", c.Token, c.Node)
	}
	turn := t.roll().Turn(c.Node)
	if turn.End = c.End; turn.Step == roll.Asking && c.Result == jobstate.Failed && c.Code == 1 {
		turn.Needs = turn.Boot
	}
	return nil
}

func (t *transition) steerRoll(c *SteerRoll) *Refusal {
	switch r := t.s.Roll; {
	case t.s.ServiceRoll != nil && t.s.ServiceRoll.ID == c.Roll:
		return t.steerServiceRoll(c)
	case !r.Open() || r.ID != c.Roll:
		return refuse(Conflict, "no roll is in progress, or a different roll has started: see 'crm roll status'")
	case c.Abort:
		t.abortRoll()
		return nil
	case c.Skip != "":
		return t.skipTurn(c.Skip)
	case r.Stopped == "":
		return refuse(Conflict, "roll %d has not stopped: see 'crm roll status'", r.ID)
	}
	t.resumeRoll(c.Again)
	return nil
}

// abortRoll leaves a node in standby whose change has begun, and is not known to be good.
func (t *transition) abortRoll() {
	r := t.roll()
	for i := range r.Turns {
		t.spare(&r.Turns[i])
	}
	r.Ended, r.Aborted, r.Before = max(t.c.At, 1), true, roll.Baseline{}
	t.auditRoll("", " is aborted")
}

// underWay says whether a node's command or reboot may be at work.
func (t *transition) underWay(turn *roll.Turn) bool {
	n := t.s.Nodes[turn.Node]
	if n == nil || n.Boot != turn.Boot || n.Fenced || turn.Step != roll.Running {
		return false
	}
	return turn.Ordered() || t.s.Roll.Reboots() && turn.Failed == ""
}

// skipTurn leaves a node out. A stopped roll goes on, unless another turn has failed too.
func (t *transition) skipTurn(node string) *Refusal {
	switch turn := t.s.Roll.Turn(node); {
	case turn == nil || turn.Step.Over():
		return refuse(NoSuch, "roll %d has nothing left to do on %.80s", t.s.Roll.ID, node)
	case t.underWay(turn) && (turn.Failed == "" || t.s.Nodes[node].Phase == PhaseMember):
		return refuse(Conflict, "node %s is being updated: wait for the update to finish, or cancel the roll with 'crm roll abort'", node)
	}
	r := t.roll()
	t.spare(r.Turn(node))
	t.advance(r.Turn(node), roll.Skipped)
	r.Turn(node).Holds = false // a standby that is left is the operator's now
	t.auditRoll(node, ": %s is skipped", node)
	if r.Stopped != "" && !slices.ContainsFunc(r.Turns, func(turn roll.Turn) bool { return turn.Failed != "" }) {
		t.resumeRoll(false)
	}
	r.Before.Boots = clone(r.Before.Boots)
	delete(r.Before.Boots, node)
	t.concludeRoll()
	return nil
}

// forgetTurn takes a removed node out of the roll. A machine that joins under its name counts its boots anew.
func (t *transition) forgetTurn(node string) {
	if r := t.s.Roll; !r.Open() || r.Turn(node) == nil || r.Turn(node).Step.Over() {
		return
	}
	turn := t.roll().Turn(node)
	t.advance(turn, roll.Skipped)
	turn.Holds = false
	t.stopRoll(nil, node+" was removed")
}

// resumeRoll takes the cluster as it is now for good, but for the instances of clones on the nodes that are out: without
// them the next node would take the last redundancy.
//
// Invariant: a command runs again only if it certainly never began, or if the operator says so.
func (t *transition) resumeRoll(again bool) {
	r := t.roll()
	for i := range r.Turns {
		switch turn := &r.Turns[i]; {
		case turn.Failed == "":
		case t.underWay(turn):
			turn.Failed = ""
		case again || turn.Step == roll.Running && t.neverBegan(turn):
			t.advance(turn, roll.Queued)
		case turn.Step == roll.Running && !r.Reboots():
			t.advance(turn, roll.Returning)
		default:
			turn.Failed = ""
		}
	}
	r.Stopped = ""
	owed := map[string][]string{}
	for name, nodes := range r.Before.Ran {
		if len(nodes) > 1 && slices.ContainsFunc(r.In(roll.Out...), func(out string) bool { return slices.Contains(nodes, out) }) {
			owed[name] = nodes
		}
	}
	t.takeBaseline(owed, nil)
	t.auditRoll("", " was resumed")
	t.concludeRoll()
}

func (t *transition) neverBegan(turn *roll.Turn) bool {
	n := t.s.Nodes[turn.Node]
	return turn.End.Result == jobstate.Unstartable || t.s.Roll.Reboots() && turn.End.Result == jobstate.Failed && n != nil && n.Boot == turn.Boot
}
