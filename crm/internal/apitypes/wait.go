package apitypes

import (
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// Result is how a wait ended.
type Result string

// The results.
const (
	Done         Result = "ok"      // all that was to be done is done
	SomeFailed   Result = "failed"  // all is over, and something failed on the way
	HeldBack     Result = "blocked" // the remaining actions cannot run now
	StillWorking Result = "timeout" // actions are still in progress
)

// Event is one line of a wait. Exactly one of Began, Ended, Fence and Final
// says what it is about.
type Event struct {
	At    time.Time  `json:"at"`
	Began *Operation `json:"began,omitempty"`
	Ended *Ended     `json:"ended,omitempty"`
	Fence *FenceNews `json:"fence,omitempty"`
	Final *Final     `json:"final,omitempty"`
}

// Ended is an operation that is over.
type Ended struct {
	Task     string `json:"task"`
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Interval int64  `json:"interval-ms,omitempty"`
	OK       bool   `json:"ok"`
	Result   string `json:"result"`
	Reason   string `json:"reason,omitempty"`
	ExecMS   int64  `json:"exec-ms,omitempty"`
}

// FenceNews is a fencing that began, failed or was confirmed.
type FenceNews struct {
	Target string `json:"target"`
	Text   string `json:"text"`
	OK     bool   `json:"ok"`
	Over   bool   `json:"over"`
}

// Final is the verdict.
type Final struct {
	Result  Result           `json:"result"`
	Index   uint64           `json:"index"`
	Failed  []Ended          `json:"failed,omitempty"`
	Blocked []policy.Blocked `json:"blocked,omitempty"`
	Waiting []string         `json:"waiting,omitempty"` // after a timeout, the actions that are still in progress
}
