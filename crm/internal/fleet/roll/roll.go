package roll

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Spec is what an operator asks for.
type Spec struct {
	Command   []string      `json:"command,omitempty"` // none: a reboot
	File      string        `json:"file,omitempty"`    // on each node; see IsFile
	IfNeeded  bool          `json:"if-needed,omitempty"`
	Drain     bool          `json:"drain,omitempty"`
	Force     bool          `json:"force,omitempty"` // as for a standby; the majority is kept all the same
	AtOnce    int           `json:"at-once"`
	NotBefore int64         `json:"not-before,omitempty"` // Unix milliseconds
	Settle    time.Duration `json:"settle-ns,omitempty"`
	Timeout   time.Duration `json:"timeout-ns,omitempty"` // of the command; in a service roll, for an instance to become healthy

	// A service roll has one of Rollout and Restart, instead of a command.
	Rollout    bool          `json:"rollout,omitempty"`        // installs changed files and parameters
	Restart    string        `json:"restart,omitempty"`        // restarts this resource
	DrainLimit time.Duration `json:"drain-limit-ns,omitempty"` // for the connections of an instance to close
}

// Reboots says whether the change is a reboot.
func (s Spec) Reboots() bool { return len(s.Command) == 0 && !s.OfServices() }

// What names the change for all who may look: by its program alone, since nothing marks a password among arguments.
func (s Spec) What() string {
	switch {
	case s.Rollout:
		return "rollout"
	case s.Restart != "":
		return "restart of " + s.Restart
	case s.Reboots():
		return "reboot"
	}
	words := strings.Fields(strings.Join(s.Command, " "))
	if i := slices.IndexFunc(words, func(word string) bool { return !strings.Contains(word, "=") }); i >= 0 {
		return plain.Line(words[i], 80)
	}
	return "a command"
}

// Step is how far a turn has come.
type Step string

// The steps.
const (
	Queued    Step = "queued"
	Asking    Step = "asking"   // whether the node needs a reboot
	Draining  Step = "draining" // without a drain it only waits for the last look at the majority
	Running   Step = "running"
	Returning Step = "returning"
	Checking  Step = "checking"
	Done      Step = "done"
	Unneeded  Step = "unneeded"
	Skipped   Step = "skipped"
)

// Out are the steps in which a node counts as out.
var Out = []Step{Draining, Running, Restarting, Returning, Checking, Restoring, Recovering}

// Over says whether nothing follows a step.
func (s Step) Over() bool { return s == Done || s == Unneeded || s == Skipped }

// Turn is one node's part of a roll.
type Turn struct {
	Node   string         `json:"node"`
	Step   Step           `json:"step"`
	Since  int64          `json:"since,omitempty"`   // of the step, Unix milliseconds
	TookMS map[Step]int64 `json:"took-ms,omitempty"` // by the steps that it has left
	Failed string         `json:"failed,omitempty"`  // why it stands still until an operator acts
	Holds  bool           `json:"holds,omitempty"`   // the node's standby is the roll's, which may end it
	Needs  uint64         `json:"needs,omitempty"`   // the boot that has said that it needs a reboot
	Tried  bool           `json:"tried,omitempty"`   // the command or reboot was ordered at some time

	// The latest order to the node, for Asking or Running. It holds for one boot.
	Token uint64       `json:"token,omitempty"`
	Boot  uint64       `json:"boot,omitempty"`
	End   jobstate.End `json:"end,omitzero"`

	Work Work `json:"work,omitzero"` // of a service roll
}

// Ordered says whether the node owes the answer to an order, as long as it is in that boot.
func (t Turn) Ordered() bool { return (t.Step == Asking || t.Step == Running) && t.End.Result == "" }

// Baseline is the cluster as it was when a wave began, or when an operator resumed the roll.
type Baseline struct {
	Boots    map[string]uint64   `json:"boots,omitempty"`    // of the members
	Failures map[string]int64    `json:"failures,omitempty"` // the time of the last one, by "NODE RSC#OP"
	Ran      map[string][]string `json:"ran,omitempty"`      // the nodes of each service
	Promoted []string            `json:"promoted,omitempty"`
}

// Roll is a rolling change. Like all of the state it is never changed in place.
type Roll struct {
	ID uint64 `json:"id"`
	By string `json:"by,omitempty"`
	Spec
	Turns    []Turn   `json:"turns"`
	Before   Baseline `json:"before"`
	Began    int64    `json:"began"`
	Ended    int64    `json:"ended,omitempty"`
	TimedOut bool     `json:"timed-out,omitempty"`
	Aborted  bool     `json:"aborted,omitempty"`

	// Stopped says why nothing more is taken out. A node whose change went well still comes back.
	Stopped string `json:"stopped,omitempty"`
	Waits   string `json:"waits,omitempty"` // for what, if that has lasted

	Moved uint64 `json:"moved"`           // the index of the last change but for Waits
	Token uint64 `json:"token,omitempty"` // of the last order, also of earlier rolls
}

// Open says whether there is a roll that is not over.
func (r *Roll) Open() bool { return r != nil && r.Ended == 0 }

// Turn is that of a node, or nil.
func (r *Roll) Turn(node string) *Turn {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Turns, func(t Turn) bool { return t.Node == node }); i >= 0 {
		return &r.Turns[i]
	}
	return nil
}

// In names the nodes whose turn is in one of some steps.
func (r *Roll) In(steps ...Step) (nodes []string) {
	for _, t := range r.Turns {
		if slices.Contains(steps, t.Step) {
			nodes = append(nodes, t.Node)
		}
	}
	return nodes
}

// Holds says whether a node is in standby only for an open roll.
func (r *Roll) Holds(node string) bool { return r.Open() && r.Turn(node) != nil && r.Turn(node).Holds }

// NeedsEmpty reports whether the roll has drained a node and is running its command or reboot there.
func (r *Roll) NeedsEmpty(node string) bool {
	t := r.Turn(node)
	return r.Open() && r.Drain && t != nil && t.Step == Running && t.Failed == ""
}

// Order is the turn for which a boot of a node has to run something now, or nil.
//
// Invariant: an order is for one boot. The node remembers that it has begun only until it boots again.
func (r *Roll) Order(node string, boot uint64) *Turn {
	if t := r.Turn(node); r.Open() && t != nil && t.Ordered() && t.Boot == boot {
		return t
	}
	return nil
}

// Folders begins the path of each folder for a roll's file. Letters and digits follow that nobody can guess.
const Folders = "/var/tmp/holdfast-roll-"

var filePath = regexp.MustCompile(`^` + Folders + `[0-9A-Za-z]+/[^/\x00]+$`)

// IsFile says whether a path may be that of a roll's file. Its whole folder is removed in the end.
func IsFile(p string) bool { return filePath.MatchString(p) && path.Clean(p) == p }
