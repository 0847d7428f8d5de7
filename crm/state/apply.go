package state

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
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
}

// Apply is the state machine: the state after a committed entry. It never
// changes s. Data that cannot be read, and commands that are refused, leave
// everything but Index, Term and Clock as it was.
func Apply(s *State, e Entry) (*State, Outcome) {
	next := *s
	next.Index, next.Term = e.Index, e.Term
	c, err := DecodeCommand(e.Data)
	if err != nil {
		return &next, Outcome{Refused: refuse(Invalid, "%v", err), Index: e.Index, Version: s.Config.Version}
	}
	next.advanceClock(c)
	if c.Term != 0 && c.Term != e.Term {
		return &next, Outcome{
			Refused: refuse(Stale, "the command was decided in Raft term %d, but committed in term %d", c.Term, e.Term),
			Index:   e.Index, Version: s.Config.Version,
		}
	}
	trial := next
	t := &transition{s: &trial, c: c, out: Outcome{Index: e.Index, Command: c}}
	if r := t.runWeighed(); r != nil {
		return &next, Outcome{Refused: r, Index: e.Index, Version: s.Config.Version}
	}
	t.endRemoved()
	t.endQuarantines()
	t.out.Version = trial.Config.Version
	return &trial, t.out
}

// Rehearse says why a command would be refused on a state, or nil. Another entry may
// still come first and change the answer.
func Rehearse(s *State, c Command) *Refusal {
	trial := *s
	t := &transition{s: &trial, c: &c}
	return t.run()
}

// transition is one command being applied to a private copy. Its helpers copy
// each map and node at most once before the first change.
type transition struct {
	s      *State
	c      *Command
	out    Outcome
	copied map[string]bool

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
