package apitypes

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fencerace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// String is the alarm, with what to do.
func (d FenceDoubt) String() string {
	if d.Foreign {
		return fmt.Sprintf("%s. The device is not used for %s: correct or remove it, then run 'crm fence test %[2]s'", d.Text, d.Target)
	}
	return fmt.Sprintf("%s. The device does not protect %s until it is fixed and tested: run 'crm fence test %s --shoot' after %s has rebooted and is online", d.Text, d.Target, d.Target, d.Target)
}

// FenceTest says whether a node could be fenced, by which nodes and devices.
type FenceTest struct {
	Target string          `json:"target"`
	At     time.Time       `json:"at"`
	OK     bool            `json:"ok"` // at least one node could do it
	Nodes  []FenceTestFrom `json:"nodes"`
	Time   *FenceTime      `json:"time,omitempty"` // nil without a power device
}

// FenceTime is how long the resources of a hung node wait for its fencing.
type FenceTime struct {
	Target      string `json:"target"`
	DeviceMS    int64  `json:"device-ms"`
	Source      string `json:"source"`                  // of DeviceMS: declared, measured or assumed
	HeadStartMS int64  `json:"head-start-ms,omitempty"` // of the more important of two voters
	OutageMS    int64  `json:"outage-ms"`               // both of these, and the failure timeout
}

// String is empty for nil.
func (t *FenceTime) String() string {
	if t == nil {
		return ""
	}
	span := func(ms int64) time.Duration {
		return (time.Duration(ms) * time.Millisecond).Round(100 * time.Millisecond)
	}
	text := fmt.Sprintf("Powering off %s takes %v (%s). If %[1]s hangs, its resources are recovered after about %[4]v", t.Target, span(t.DeviceMS), t.Source, span(t.OutageMS))
	if t.HeadStartMS > 0 {
		text += fmt.Sprintf(", including a head start of %v", span(t.HeadStartMS))
	}
	if t.Source == string(fencerace.Assumed) {
		text += ".\nSet the device's meta-attribute fence-time. To measure the time, run 'crm fence test " + t.Target + " --shoot'"
	}
	return text + ".\n"
}

// FenceTestFrom is what one node found.
type FenceTestFrom struct {
	Node     string `json:"node"`
	Answered bool   `json:"answered"`
	state.TestAnswer
}

// FenceLevels is how one node would fence another one.
type FenceLevels struct {
	Target string       `json:"target"`
	From   string       `json:"from"`
	Levels []FenceLevel `json:"levels"`           // tried in this order
	Absent []string     `json:"absent,omitempty"` // devices that are in none, and why
}

// FenceLevel is a set of devices that must all succeed.
type FenceLevel struct {
	Index   int         `json:"index"`
	Devices []FenceStep `json:"devices"`
}

// FenceStep is what one device does.
type FenceStep struct {
	Device string `json:"device"`
	Class  string `json:"class"`
	Text   string `json:"text"`
}

// FenceProof is when a node was last seen to be one that can be fenced.
type FenceProof struct {
	At     time.Time `json:"at"`
	By     string    `json:"by"`
	Fenced bool      `json:"fenced,omitempty"` // it was fenced, not only tested
}

// Fencing is a fence operation in progress.
type Fencing struct {
	ID        string    `json:"id"`
	Target    string    `json:"target"`
	Boot      uint64    `json:"boot"`
	Action    string    `json:"action"`
	Reason    string    `json:"reason"`
	Requested string    `json:"requested,omitempty"`
	Executor  string    `json:"executor,omitempty"`
	Attempt   int       `json:"attempt"`
	Running   bool      `json:"running"`
	Retry     time.Time `json:"retry,omitzero"`
	Begun     time.Time `json:"begun"`
	LastError string    `json:"last-error,omitempty"`
}

// FenceRecord is a fencing that ended.
type FenceRecord struct {
	ID        string           `json:"id"`
	Target    string           `json:"target"`
	Boot      uint64           `json:"boot"`
	Action    string           `json:"action"`
	OK        bool             `json:"ok"`
	Error     string           `json:"error,omitempty"`
	Reason    string           `json:"reason,omitempty"`
	Executor  string           `json:"executor,omitempty"`
	Requested string           `json:"requested,omitempty"`
	Receipt   *fencing.Receipt `json:"receipt,omitempty"`
	Begun     time.Time        `json:"begun"`
	Ended     time.Time        `json:"ended"`
	Index     uint64           `json:"index"`
	Doubts    []fencing.Doubt  `json:"doubts,omitempty"` // devices that were wrong
}

// FenceDoubt is a fence device that said of a node that it is off, and was wrong. It does not
// protect that node until it has verifiably fenced the node or is reconfigured.
type FenceDoubt struct {
	Device string    `json:"device"`
	Target string    `json:"target"`
	Hit    string    `json:"hit,omitempty"` // the node that it seems to switch instead
	Text   string    `json:"text"`          // what it was asked, and what happened
	At     time.Time `json:"at"`

	Foreign bool `json:"foreign,omitempty"` // a test has found another machine on the plug
}
