package control

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Config tunes a controller.
type Config struct {
	// Self is this node's name.
	Self string
	// AnswerGrace is how long after an operation's own timeout its executor may
	// take to answer before the operation counts as timed out. It covers the way
	// there and back and the agent's own clean-up.
	AnswerGrace time.Duration
	// NodeLimit is how many operations a node may have in flight, unless the
	// option node-action-limit says otherwise. High, because a slot that a slow
	// start holds must not delay another resource's recovery.
	NodeLimit int
	// SmallLimit is the same for operations that take no process, such as those of
	// addresses. They do not count for NodeLimit, unless that option is set.
	SmallLimit int
	// StandsFor is how long a decision may serve further batches, for each resource of the cluster. A
	// decision takes some 25 µs for each, so most of the time goes to the operations. 0 decides for each batch.
	StandsFor time.Duration
	// FenceHangLimit is how long one fencing attempt may run before another
	// executor takes over.
	FenceHangLimit time.Duration
	// StaleLimit is how long the failure detector may lag behind the log. A node that has just
	// joined is heard every 100 ms, so five seconds is generous.
	StaleLimit time.Duration
	// JoinLimit is how long a rebooted node that is heard may take to join before
	// its earlier boot counts as lost, so that what ran there is recovered.
	JoinLimit time.Duration
}

// DefaultConfig is what a daemon uses.
func DefaultConfig(self string) Config {
	return Config{
		Self: self, AnswerGrace: 15 * time.Second, NodeLimit: 32, SmallLimit: 256, FenceHangLimit: 10 * time.Minute,
		StaleLimit: 5 * time.Second, JoinLimit: 30 * time.Second, StandsFor: time.Millisecond,
	}
}

// Presence is what the membership layer makes of a node right now.
type Presence struct {
	Boot uint64 // of its last heartbeat; 0: never heard
	Lost bool   // silent on all links for the failure timeout
	Up   bool   // heard just now
	// Votes says that it counts for the majority, and Incarnation which of its daemons
	// was heard last.
	Votes       bool
	Incarnation uint64
	Returning   bool // Lost, but a later daemon of it was heard since
	Needed      bool // there would be no majority without it
	Stalled     bool // it is heard, but its streams are cut or its disk hangs
	Answers     bool // it is lost, although its machine answers
}

// Event is something that happened. The types are Lead, Follow, Changed,
// Members, Answered, Tick and Together.
type Event interface{ event() }

// Lead says that this node leads in a term and has applied everything that
// earlier terms committed.
type Lead struct{ Term uint64 }

// Follow says that this node does not lead (any more).
type Follow struct{}

// Changed brings the state after one or more entries were applied.
type Changed struct{ State *state.State }

// Members reports the presence of every node. It is the whole picture each time, so a
// missed one does no harm.
type Members struct {
	Nodes  map[string]Presence
	Format uint64 // of the log: newer commands are refused
}

// Answered says what became of a proposal. Err is set when it did not get
// through (or nobody knows).
type Answered struct {
	Tag     string
	Outcome state.Outcome
	Err     string
}

// Tick says that time has passed.
type Tick struct{}

// Together are events that came at the same time: one decision sees them all.
type Together []Event

func (Lead) event() {}

func (Follow) event() {}

func (Changed) event() {}

func (Members) event() {}

func (Answered) event() {}

func (Tick) event() {}

func (Together) event() {}

// Effect is something to be done. The types are Propose, SuspendVote, WakeAt, Decided and
// Note.
type Effect interface{ effect() }

// Propose asks that a command be proposed as leader of Term, and that the
// outcome come back as Answered with the same Tag.
type Propose struct {
	Tag     string
	Term    uint64
	Command state.Command
}

// SuspendVote asks the membership to count without a node until a later daemon of it is
// there, and that Answered comes back with the same Tag.
type SuspendVote struct {
	Tag         string
	Node        string
	Incarnation uint64
}

// WakeAt asks for a Tick at a time, at the latest.
type WakeAt struct{ At time.Time }

// Decided shows the decision that is in force from now on.
type Decided struct{ Decision *decide.Decision }

// Note is a line for the log: a real event, in words.
type Note struct{ Text string }

func (Propose) effect() {}

func (SuspendVote) effect() {}

func (WakeAt) effect() {}

func (Decided) effect() {}

func (Note) effect() {}

// Controller is the designated controller of one node. Only the leader's acts.
type Controller struct {
	cfg      Config
	state    *state.State
	members  map[string]Presence
	format   uint64 // of the log
	leading  bool
	term     uint64
	proposed map[string]bool    // tags without an answer: not proposed twice
	refused  map[string]refusal // by tagSubject: when a refused proposal may be repeated
	ordering *ordering          // nil: all orders are answered
	ordered  []*state.Operation // begun since the last decision
	related  decide.Relations
	together decide.Relations // related, also by the nodes' capacity
	positive decide.Relations // related, but not by being kept apart

	// clockOffset is the difference from this node's clock to the cluster's time.
	clockOffset time.Duration

	// awaits is the index of the last answered proposal. No decision is made on an older
	// state, which would lack that proposal's effect.
	awaits      uint64
	decided     *decide.Decision // the latest one, and what it was made on
	decidedOn   *state.State
	decidedWith []string  // nodes that the majority needs
	progress    *progress // nil: nothing was decided by this leader yet
	standing    *standing // nil: the next turn decides
	causes      causes
	losses      losses
	fenceStarts fenceStarts
	tookOver    *state.Node     // until the next decision; see takenOver
	spared      map[string]bool // notes already logged by tellSpared
	// since holds the start times of all waits, on this node's clock.
	since waitTimers
	// pauses delay the restarts of crash-looping resources; paused is the last pause that was
	// logged.
	pauses        pauses
	notifyRepeats map[string]notifyRepeat // notifications, by action and node
	paused        string
	// tries counts the retries of resources that could start nowhere; triedIn is the
	// configuration version of the last retry.
	tries    map[string]int
	movedAt  map[string]int // the value of tries at the last retry that could move related resources
	triedIn  map[string]int64
	triedFor map[string]int64 // for a fence device, the proof of fencing after which it was last tried
	// ranDespite are the failed starts that a resource already had when it was last seen running.
	ranDespite map[string][]decide.FailedStart
	// unledSince is since when each clone has had no primary in sight, while a node is in quarantine.
	unledSince map[string]time.Time
	// configuredAt is when this node saw the last change of the configuration.
	configuredAt time.Time
	configuredIn uint64 // the log index at that time
	// testedAt is when this node last began a periodic fence test.
	testedAt time.Time
	// releases are the resources that were stopped cleanly a moment ago.
	releases releases
	distrust distrust
	runWaits runWaits
}

// New makes a controller that follows.
func New(cfg Config) *Controller {
	return &Controller{cfg: cfg, state: state.New(), proposed: map[string]bool{}, refused: map[string]refusal{}, since: waitTimers{}, pauses: pauses{}, tries: map[string]int{}, movedAt: map[string]int{}, triedIn: map[string]int64{}, triedFor: map[string]int64{}, ranDespite: map[string][]decide.FailedStart{}, unledSince: map[string]time.Time{}, releases: releases{}, losses: losses{}, fenceStarts: fenceStarts{}, notifyRepeats: map[string]notifyRepeat{}, together: decide.Relations{Capacity: true}, positive: decide.Relations{Positive: true}}
}

// Step takes one event and says what to do.
func (c *Controller) Step(now time.Time, ev Event) []Effect {
	if !c.take(now, ev) || !c.leading || c.state.Index < c.awaits {
		return nil
	}
	return c.act(now)
}

// SetClockOffset sets the difference from the times given to Step to the cluster's time. Rules, moves and failures
// expire by the cluster's time. Timeouts and pauses stay on this node's clock.
func (c *Controller) SetClockOffset(offset time.Duration) { c.clockOffset = offset }

// take notes what has happened, and says whether that is anything new.
func (c *Controller) take(now time.Time, ev Event) bool {
	switch ev := ev.(type) {
	case Together:
		news := false
		for _, one := range ev {
			news = c.take(now, one) || news
		}
		return news
	case Lead:
		if c.leading && c.term == ev.Term {
			return false
		}
		c.leading, c.term = true, ev.Term
		c.forgetProposals()
	case Follow:
		c.leading = false
		c.forgetProposals()
	case Changed:
		c.pauses.observe(now, c.state, ev.State)
		c.releases.observe(now, c.state, ev.State)
		c.losses.observe(now, c.state, ev.State)
		c.fenceStarts.observe(now, c.state, ev.State)
		c.tookOver = cmp.Or(c.takenOver(c.state, ev.State), c.tookOver)
		if c.state.Config.Version != ev.State.Config.Version {
			c.configuredAt, c.configuredIn = now, ev.State.Index
		}
		c.state = ev.State
		c.since.observe(now, ev.State)
		c.since.noteUp(now, c.state, c.members)
	case Members:
		c.members, c.format = ev.Nodes, ev.Format
		c.since.noteUp(now, c.state, c.members)
	case Answered:
		delete(c.proposed, ev.Tag)
		if ev.Err != "" || tagSubject(ev.Tag) != "begin" {
			c.standing = nil // only a decision's turn proposes it again
		}
		c.noteOrdered(ev)
		c.awaits = max(c.awaits, ev.Outcome.Index)
		c.answered(now, ev)
	}
	return true
}

func (c *Controller) forgetProposals() {
	c.proposed, c.refused, c.ordering, c.ordered = map[string]bool{}, map[string]refusal{}, nil, nil
	c.progress, c.decided, c.standing, c.causes, c.distrust = nil, nil, nil, nil, distrust{}
	clear(c.unledSince)
}

// act looks at everything anew. Each part proposes what is missing and is
// silent about what is in flight, so acting twice on one state does nothing.
func (c *Controller) act(now time.Time) []Effect {
	t := &turn{c: c, now: now}
	t.markLost()
	t.expireOperations()
	if c.ordering != nil && c.decidedOn != c.state {
		return t.effects // the answer brings the next turn
	}
	if c.stands(now) {
		t.orderBacklog()
		return append(t.effects, WakeAt{At: t.next})
	}
	c.standing = nil
	d, err := c.decide(now.Add(c.clockOffset))
	if err != nil {
		t.note("the policy engine failed: %v", err)
		t.wake(now.Add(10 * time.Second))
		return append(t.effects, WakeAt{At: t.next})
	}
	t.effects = append(t.effects, Decided{Decision: d})
	t.tellSpared(d)
	t.fence(d)
	t.assignPowerOn(d)
	t.unfence(d)
	t.suspendVotes()
	moved := t.searchMoved(d)
	t.order(d, moved)
	t.reprobe()
	t.keepStopped(d)
	t.endQuarantines(d)
	t.tryAgain(d)
	t.forgetEndedAlone()
	t.finishLeaving(d, moved)
	t.endMoves(d)
	t.testFencing()
	t.wakeByClusterTime(d.Plan.RecheckAt)
	t.wakeByClusterTime(c.state.NextExpiry(d.At))
	if st := c.standing; st != nil {
		st.due = t.next
	}
	if !t.next.IsZero() {
		t.effects = append(t.effects, WakeAt{At: t.next})
	}
	return t.effects
}

// decide makes a decision, or reuses the last one if its inputs and the second are the
// same.
func (c *Controller) decide(now time.Time) (*decide.Decision, error) {
	needed := lists.Filter(mapkeys.Sorted(c.members), func(name string) bool { return c.members[name].Needed })
	if c.decided != nil && c.decidedOn == c.state && slices.Equal(c.decidedWith, needed) &&
		c.decided.At.Truncate(time.Second).Equal(now.Truncate(time.Second)) {
		return c.decided, nil
	}
	d, err := decide.Draft(c.state, now, c.cfg.Self, true, needed...)
	if err == nil {
		c.carryOn(d)
		c.awaitRuns(d, now.Add(-c.clockOffset))
	}
	c.decided, c.decidedOn, c.decidedWith = d, c.state, needed
	return d, err
}

// turn collects the effects of one pass over the state.
type turn struct {
	c       *Controller
	now     time.Time
	next    time.Time
	effects []Effect

	standalone map[string]bool // see startsStandalone
}

func (t *turn) wake(at time.Time) {
	if at.IsZero() {
		return
	}
	if !at.After(t.now) {
		at = t.now.Add(time.Second) // whole seconds count in policy: the change comes with the next one
	}
	if t.next.IsZero() || at.Before(t.next) {
		t.next = at
	}
}

func (t *turn) wakeByClusterTime(at time.Time) {
	if !at.IsZero() {
		t.wake(at.Add(-t.c.clockOffset))
	}
}

func (t *turn) note(format string, args ...any) {
	t.effects = append(t.effects, Note{Text: fmt.Sprintf(format, args...)})
}
