package fenceloop

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Input is what the node knows at the moment of a step.
type Input struct {
	Now   time.Time
	State *state.State
	View  core.View

	// CutOff reports whether a fault of this node's own network has cut it off from a member. It may be nil.
	CutOff func(core.MemberView) bool

	// Refuses reports whether a member has refused this node's certificate, as after this node's removal. It may be nil.
	Refuses func(core.ID) bool

	// MayRun returns the resources that this boot has started, and not stopped since.
	MayRun func() map[string]bool

	// Unleased returns the resources that must stop because this node has lost its watchdog lease. It may be nil.
	Unleased func() map[string]bool
}

// Event is the reason for a step.
type Event interface{ event() }

// Started is the first event. Notes are the fencing notes that earlier daemons left on disk.
type Started struct{ Notes []state.Fencing }

// Changed says that the state or the view may have changed.
type Changed struct{}

// Doubted passes on evidence that a running [Fence] found against a device.
type Doubted struct {
	ID    ID
	Doubt fencing.Doubt
}

// Confirmed says that the target of a running [Fence] is fenced. The loop always answers
// with one [Proceed], even after [Cancel]. The request must not end before that.
type Confirmed struct {
	ID      ID
	Receipt fencing.Receipt
}

// Done ends a request. The driver sends it exactly once, also after [Cancel], and only
// when every fence agent that the request started has ended.
type Done struct {
	ID       ID
	Err      error
	Devices  Devices         // the answer to LearnDevices
	Power    fencing.Outcome // the answer to QueryPower
	StillOff string          // after Fence and PowerOn: why the target could not be switched on
}

func (Started) event()   {}
func (Changed) event()   {}
func (Doubted) event()   {}
func (Confirmed) event() {}
func (Done) event()      {}
