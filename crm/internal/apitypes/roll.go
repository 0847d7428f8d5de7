package apitypes

import "time"

// RollRequest begins a roll.
type RollRequest struct {
	On        string    `json:"on,omitempty"`      // a node set; all nodes by default
	Command   []string  `json:"command,omitempty"` // one word with blanks goes to /bin/sh
	Reboot    bool      `json:"reboot,omitempty"`  // in place of a command; it always drains
	IfNeeded  bool      `json:"if-needed,omitempty"`
	File      string    `json:"file,omitempty"` // /var/tmp/holdfast-roll-RANDOM/NAME, copied to each node beforehand; the directory is removed afterwards
	Drain     bool      `json:"drain,omitempty"`
	Force     bool      `json:"force,omitempty"`   // as for a standby; the majority is kept all the same
	AtOnce    int       `json:"at-once,omitempty"` // 1 by default
	NotBefore time.Time `json:"not-before,omitzero"`
	SettleMS  *int64    `json:"settle-ms,omitempty"`  // 30 s by default
	TimeoutMS int64     `json:"timeout-ms,omitempty"` // of the command on one node; an hour by default
}

// SteerRequest goes with resume, skip and abort.
type SteerRequest struct {
	Roll  uint64 `json:"roll,omitempty"`  // the one that is meant; the latest by default
	Node  string `json:"node,omitempty"`  // to skip
	Again bool   `json:"again,omitempty"` // with resume: the change is made again where it has failed
}

// RollState is how a roll stands.
type RollState string

// The states of a roll.
const (
	RollScheduled RollState = "scheduled"
	RollRunning   RollState = "running"
	RollStopped   RollState = "stopped" // until an operator acts
	RollDone      RollState = "done"
	RollAborted   RollState = "aborted"
)

// RollStatus is a rolling change, or the plan of one.
type RollStatus struct {
	ID        uint64     `json:"id"`
	By        string     `json:"by,omitempty"`
	What      string     `json:"what"` // "reboot", or the program; for the role configure with its arguments
	Reboot    bool       `json:"reboot,omitempty"`
	Service   bool       `json:"service,omitempty"`  // a rollout or a rolling restart
	Resource  string     `json:"resource,omitempty"` // of a rolling restart
	TimedOut  bool       `json:"timed-out,omitempty"`
	Drain     bool       `json:"drain,omitempty"`
	AtOnce    int        `json:"at-once"`
	SettleMS  int64      `json:"settle-ms"`
	State     RollState  `json:"state"`
	Why       string     `json:"why,omitempty"` // it has stopped, or what it waits for
	NotBefore time.Time  `json:"not-before,omitzero"`
	Began     time.Time  `json:"began"`
	Ended     time.Time  `json:"ended,omitzero"`
	Nodes     []RollNode `json:"nodes"`
}

// RollNode is one node's part of a roll.
type RollNode struct {
	Node    string    `json:"node"`
	Step    string    `json:"step"` // queued, asking, draining, running, returning, checking; done, unneeded, skipped
	Since   time.Time `json:"since,omitzero"`
	Failed  string    `json:"failed,omitempty"`
	Index   uint64    `json:"index,omitempty"`   // of the log entry that began the change, in a service roll
	Standby bool      `json:"standby,omitempty"` // now, for whatever reason

	DrainMS  *int64 `json:"drain-ms,omitempty"` // each of these once it is over
	ChangeMS *int64 `json:"change-ms,omitempty"`
	WellMS   *int64 `json:"well-ms,omitempty"`
	ExitCode *int   `json:"exit-code,omitempty"`
	LastLine string `json:"last-line,omitempty"` // of the output; for the role configure

	Moves []string `json:"moves,omitempty"` // in a plan: what its drain would move now
	Work  []string `json:"work,omitempty"`  // in a plan: the job runs and lock holders that the node would wait for or stop
	Waits string   `json:"waits,omitempty"` // in a plan: why it could not go now
}

// Rollout is the progress of rollouts and rolling restarts.
type Rollout struct {
	Latest   *RollStatus `json:"latest,omitempty"`
	Due      bool        `json:"due,omitempty"`      // another rollout may be about to start
	Failures []string    `json:"failures,omitempty"` // why changes are not being rolled out
}

// RollingRestart makes a restart take one instance at a time.
type RollingRestart struct {
	DrainMS   int64 `json:"drain-ms,omitempty"`   // for the connections of an instance to close
	TimeoutMS int64 `json:"timeout-ms,omitempty"` // for an instance to become healthy; two minutes by default
	Abort     bool  `json:"abort,omitempty"`      // abort the resource's rolling restart instead
}

// PlannedTurn is one node's part in the plan of a rollout or a rolling restart.
type PlannedTurn struct {
	Node          string   `json:"node"`
	Text          string   `json:"text"`
	Stops         []string `json:"stops,omitempty"`          // the primitives that restart or move
	AffectsOthers bool     `json:"affects-others,omitempty"` // the promoted role moves, or other resources stop
}
