package state

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/panics"
)

// Entry is one committed entry of the log.
type Entry struct {
	Index uint64
	Term  uint64
	Data  []byte
}

// Kind tells refusals apart where a caller acts differently.
type Kind string

// The kinds of refusal.
const (
	Stale    Kind = "stale"    // the premise has passed: read again, decide again
	NoSuch   Kind = "no-such"  // the object does not exist
	Conflict Kind = "conflict" // it stands against something that is under way or true
	Invalid  Kind = "invalid"  // it can never be right
	Failed   Kind = "failed"   // a bug in this program; a command that is in the log may still take effect
)

// Refusal says why a command changed nothing.
type Refusal struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"`
}

// Error is the text.
func (r *Refusal) Error() string { return r.Text }

func refuse(k Kind, format string, args ...any) *Refusal {
	return &Refusal{Kind: k, Text: fmt.Sprintf(format, args...)}
}

// Outcome is what Apply says of a command.
type Outcome struct {
	Refused *Refusal `json:"refused,omitempty"`
	Version int64    `json:"version,omitempty"` // version of the active configuration
	Index   uint64   `json:"index"`
	Ops     []string `json:"ops,omitempty"` // operations that were begun

	Run      uint64 `json:"run,omitempty"`      // of a job, that was asked for
	Repeated bool   `json:"repeated,omitempty"` // an earlier request with the same key has made it

	Command  *Command `json:"-"` // what the entry says; nil when it was refused
	Recorded []string `json:"-"` // the histories that have got a result, on whichever node

	Panic *panics.Error `json:"-"` // set if this entry has caused one

	needs uint64 // the oldest log format whose programs survive the entry
}

// WantsSnapshot reports whether the entry was a repair. A snapshot after it keeps a later program from
// replaying the entry that caused it.
func (o Outcome) WantsSnapshot() bool { return o.Command != nil && o.Command.Repair != nil }

// Apply is the state machine: the state after a committed entry. It never
// changes s. Data that cannot be read, and commands that are refused, leave
// everything but Index, Term and Clock as it was.
//
// Apply does not panic. If a command does, the state is [Held] until a [Repair].
func Apply(s *State, e Entry) (*State, Outcome) {
	var (
		c    *Command
		next *State
		out  Outcome
	)
	latest := s.Latest()
	p := panics.Catch(func() {
		var err error
		if c, err = DecodeCommand(e.Data); err != nil {
			next, out = latest.at(e), Outcome{Refused: refuse(Invalid, "%v", err), Index: e.Index, Version: latest.Config.Version}
			return
		}
		next, out = latest.apply(e, c)
	})
	switch {
	case p != nil && s.Repairs.Held == nil:
		next = s.hold(Held{Entry: Unapplied{Index: e.Index, Command: c.Name(), Cause: p.Value}}, c, s.at(e))
	case p != nil:
		next = s.hold(*s.Repairs.Held, c, latest.at(e))
	case s.Repairs.Held != nil && !out.WantsSnapshot():
		next = s.hold(*s.Repairs.Held, c, next)
	default:
		return next, out
	}
	return next, Outcome{Refused: next.Repairs.Held.Refusal(), Index: e.Index, Version: s.Config.Version, Panic: p}
}

// at returns a copy of the state at the position of an entry.
func (s *State) at(e Entry) *State {
	next := *s
	next.Index, next.Term = e.Index, e.Term
	return &next
}

func (s *State) apply(e Entry, c *Command) (*State, Outcome) {
	next := s.at(e)
	next.advanceClock(c)
	if c.Term != 0 && c.Term != e.Term {
		return next, Outcome{
			Refused: refuse(Stale, "the command was decided in Raft term %d, but committed in term %d", c.Term, e.Term),
			Index:   e.Index, Version: s.Config.Version,
		}
	}
	trial := *next
	t := &transition{s: &trial, c: c, previous: s.Index, out: Outcome{Index: e.Index, Command: c}}
	if r := t.runWeighed(); r != nil {
		return next, Outcome{Refused: r, Index: e.Index, Version: s.Config.Version, needs: t.out.needs}
	}
	t.endRemoved()
	t.endQuarantines()
	t.countRevocation()
	t.out.Version = trial.Config.Version
	return &trial, t.out
}

// Rehearse says why a command would be refused on a state, or nil. Another entry may
// still come first and change the answer.
func Rehearse(s *State, c Command) (r *Refusal) {
	trial := *s
	t := &transition{s: &trial, c: &c, previous: s.Index}
	if p := panics.Catch(func() { r = t.run() }); p != nil {
		return refuse(Failed, "the command %s cannot be applied: %v", c.Name(), p)
	}
	return r
}

// Screen applies an encoded command on trial, and returns an error if it must stay out of a log with the given
// format and term. The error is a [*panics.Error] if this program panics, and a [*Refusal] otherwise.
func Screen(s *State, data []byte, format, term uint64) error {
	if h := s.Repairs.Held; h != nil {
		return h.Refusal()
	}
	switch _, out := Apply(s, Entry{Index: s.Index + 1, Term: term, Data: data}); {
	case out.Panic != nil:
		return out.Panic
	case out.needs > format:
		return refuse(Conflict, "this change would crash the nodes that run release 0.4 or older: upgrade them first")
	}
	return nil
}

// crashesFormat10 marks a path on which release 0.4 panics. The result of Apply stays the same, because such
// an entry may already be in a log, but [Screen] keeps the command out of a log that release 0.4 may read.
func (t *transition) crashesFormat10() { t.out.needs = 11 }

// transition is one command being applied to a private copy. Its helpers copy
// each map and node at most once before the first change.
type transition struct {
	s      *State
	c      *Command
	out    Outcome
	copied map[string]bool

	previous uint64 // the index of the state before the command

	ofServices bool // the command is about State.ServiceRoll, not State.Roll
}

// weighedTopic is where [State.Changed] has the last command with a Weighed index.
const weighedTopic = "weighed"

// Overtakes says whether a command that was found harmless at an index has to be judged again.
//
// Invariant: of commands that were judged on the same state, one takes effect. Two drains that each
// leave a server may together leave none.
func (s *State) Overtakes(weighed uint64) bool {
	return weighed != 0 && max(s.Changed[weighedTopic], s.Changed["config"]) > weighed
}

func (t *transition) runWeighed() *Refusal {
	if t.s.Overtakes(t.c.Weighed) {
		return refuse(Stale, "another change was applied after this change was validated")
	}
	if t.c.Weighed != 0 {
		t.touch(weighedTopic)
	}
	return t.runOnce()
}

// run applies the command by its row of the table.
func (t *transition) run() *Refusal {
	t.recallAnswers()
	for k, v := range t.c.parts {
		refused := k.run(t, v.Interface())
		if refused == nil && t.c.RestoreBackup != nil { // not in its row: the table cannot refer to itself
			for part := range backupParts {
				part.restore(t, t.c.RestoreBackup)
			}
		}
		return refused
	}
	return refuse(Invalid, "the command is empty")
}

// once reports whether this is the first change of something in this transition, which must copy it then.
func (t *transition) once(what string) bool {
	if t.copied[what] {
		return false
	}
	if t.copied == nil {
		t.copied = map[string]bool{}
	}
	t.copied[what] = true
	return true
}

func clone[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

// node is a private copy of a node, made on first use, or nil.
func (t *transition) node(name string) *Node {
	n := t.s.Nodes[name]
	if n == nil {
		return nil
	}
	if t.once("nodes") {
		t.s.Nodes = clone(t.s.Nodes)
	}
	if t.once("node " + name) {
		own := *n
		own.Attributes = clone(n.Attributes)
		own.History = clone(n.History)
		own.Failures = clone(n.Failures)
		t.s.Nodes[name] = &own
	}
	return t.s.Nodes[name]
}

func (t *transition) addNode(name string) *Node {
	if n := t.node(name); n != nil {
		return n
	}
	if t.once("nodes") {
		t.s.Nodes = clone(t.s.Nodes)
	}
	t.once("node " + name)
	n := &Node{Name: name, Phase: PhaseDown, Attributes: map[string]string{}, History: map[string]*ResourceHistory{}, Failures: map[string]Failure{}}
	t.s.Nodes[name] = n
	t.inheritOldParameters(name)
	return n
}

func (t *transition) pending() map[string]*Operation {
	if t.once("pending") {
		t.s.Pending = clone(t.s.Pending)
	}
	return t.s.Pending
}

func (t *transition) fencings() map[string]*Fencing {
	if t.once("fencing") {
		t.s.Fencing = clone(t.s.Fencing)
	}
	return t.s.Fencing
}

// touch records that decisions resting on a topic are out of date.
func (t *transition) touch(topic string) {
	if t.once("changed") {
		t.s.Changed = clone(t.s.Changed)
	}
	t.s.Changed[topic] = t.s.Index
}

// bounded appends to a copy and drops the oldest beyond limit.
func bounded[T any](list []T, limit int, item T) []T {
	list = append(slices.Clip(slices.Clone(list)), item)
	if over := len(list) - limit; over > 0 {
		list = slices.Clone(list[over:])
	}
	return list
}

// dropPending voids the operations that an executor of a node still owes.
func (t *transition) dropPending(node string) {
	for _, id := range mapkeys.Sorted(t.s.Pending) {
		if t.s.Pending[id].Node == node {
			delete(t.pending(), id)
		}
	}
}
