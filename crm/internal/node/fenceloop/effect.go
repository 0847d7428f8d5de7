package fenceloop

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// ID identifies a request. It is never zero.
type ID uint64

// Effect is an instruction to the driver.
type Effect interface{ effect() }

// Start begins a request. Requests run concurrently, and each ends with [Done].
type Start struct {
	ID      ID
	Request Request
}

// Cancel asks the driver to end a running request early.
type Cancel struct{ ID ID }

// Proceed answers [Confirmed]. If Err is nil the operation may switch the target on
// again. Otherwise it leaves the target off, and the request fails.
type Proceed struct {
	ID  ID
	Err error
}

// Log is a line for the daemon's log. Fields alternate between names and values.
type Log struct {
	Level  Level
	Text   string
	Fields []any
}

// Level is the severity of a [Log] line.
type Level string

// The levels.
const (
	Debug Level = "debug"
	Info  Level = "info"
	Warn  Level = "warn"
	Error Level = "error"
)

func (Start) effect()   {}
func (Cancel) effect()  {}
func (Proceed) effect() {}
func (Log) effect()     {}

// Request is work that takes time or does I/O.
type Request interface{ request() }

// Sleep waits on a monotonic clock.
type Sleep struct{ For time.Duration }

// LearnDevices asks the agents of the fence devices in State what they can do for Target.
type LearnDevices struct {
	State  *state.State
	Target string
}

// Fence runs a fencing operation, and feeds it the heartbeats of the target and of the
// other members while it runs.
type Fence struct {
	Spec     fencing.Spec
	Fencing  state.Fencing // what the operation is an attempt of
	Takeover bool          // the membership requested it, not the log
}

// PowerOn runs an operation that only switches its target on.
type PowerOn struct{ Spec fencing.Spec }

// Unfence runs an operation that gives this node access to its disks.
type Unfence struct{ Spec fencing.Spec }

// QueryPower asks the device of a step for the power state of Target.
type QueryPower struct {
	Target string
	Step   fencing.Step
}

// PoweredOff tells the membership that a boot has lost power; see core.PoweredOff.
type PoweredOff struct {
	Member string
	Boot   uint64
}

// Propose proposes a command repeatedly until the log applies it. A refusal is an error.
type Propose struct{ Command state.Command }

// TakeOver makes this node a majority without the receipt's target, with Command as the
// first entry. It fails with core.ErrNoRight if this node may not take over.
type TakeOver struct {
	Receipt fencing.Receipt
	Command state.Command
}

// StartWithout ends the wait for a former voter; see core.MemberView.Awaited.
type StartWithout struct {
	Member string
	Boot   uint64 // that is off; 0: the member need not be off
}

// Barrier waits until this node has applied every entry that the cluster has acknowledged.
type Barrier struct{}

// WriteNote writes a fencing note to disk and syncs it. It replaces the target's earlier note.
type WriteNote struct{ Fencing state.Fencing }

// RemoveNote removes the target's fencing note from disk.
type RemoveNote struct{ Target string }

// AwaitOldAgents waits until the fence agents of earlier daemons on this machine have ended.
type AwaitOldAgents struct{}

// StopResource stops or demotes a local resource without an order from the log. The
// driver checks [StillIsolated] with Index just before it runs the resource agent.
type StopResource struct {
	Action policy.Action
	Index  uint64
}

// StopAll stops every local resource, in the reverse order of their starts. The probes run first, for resources of
// which this node has no record.
type StopAll struct{ Probes []policy.Action }

func (Sleep) request()          {}
func (LearnDevices) request()   {}
func (Fence) request()          {}
func (PowerOn) request()        {}
func (Unfence) request()        {}
func (QueryPower) request()     {}
func (PoweredOff) request()     {}
func (Propose) request()        {}
func (TakeOver) request()       {}
func (StartWithout) request()   {}
func (Barrier) request()        {}
func (WriteNote) request()      {}
func (RemoveNote) request()     {}
func (AwaitOldAgents) request() {}
func (StopResource) request()   {}
func (StopAll) request()        {}
