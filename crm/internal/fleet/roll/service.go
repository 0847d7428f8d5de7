package roll

import "fmt"

// A service roll changes services instead of machines. Its turns take these steps:
//
//	queued ─▶ draining ─▶ running ─▶ restarting ─▶ checking ─▶ returning ─▶ done
//	                         └───────────┴─ failure ──┴─▶ restoring ─▶ recovering
//
// Draining takes clients away from an instance, running installs the files, and returning brings the clients back.
const (
	Restarting Step = "restarting" // the controller reloads or restarts the resources
	Restoring  Step = "restoring"  // the node restores its previous files
	Recovering Step = "recovering" // the resources return to those files
)

// OfServices reports whether the roll is a service roll.
func (s Spec) OfServices() bool { return s.Rollout || s.Restart != "" }

// Work describes one turn of a service roll.
type Work struct {
	Files []string `json:"files,omitempty"` // to install, sorted

	// These name primitives.
	Parameters []string `json:"parameters,omitempty"` // get their new parameters
	Reload     []string `json:"reload,omitempty"`
	Restart    []string `json:"restart,omitempty"`
	Watch      []string `json:"watch,omitempty"` // must be healthy afterwards

	Bans   []string `json:"bans,omitempty"`   // resources that leave the node during the turn
	Drains []string `json:"drains,omitempty"` // virtual servers that drain the node during the turn
}

// Empty reports whether the turn has nothing to change.
func (w Work) Empty() bool { return len(w.Files)+len(w.Parameters)+len(w.Restart) == 0 }

// Active returns the turn that a service roll is working on, or nil.
func (r *Roll) Active() *Turn {
	if r.Open() {
		if out := r.In(Out...); len(out) > 0 {
			return r.Turn(out[0])
		}
	}
	return nil
}

// OnTrial returns a node's turn if the node has a change that is not yet accepted, or nil.
func (r *Roll) OnTrial(node string) *Turn {
	if t := r.Turn(node); r.Open() && t != nil && (t.Step == Running || t.Step == Restarting || t.Step == Checking) {
		return t
	}
	return nil
}

// Working reports whether a turn is in progress, and not waiting for an operator.
func (r *Roll) Working() bool { return r.Open() && r.Stopped == "" && len(r.In(Out...)) > 0 }

// Author is the name under which the roll changes settings.
func (r *Roll) Author() string { return fmt.Sprint("roll ", r.ID) }

// BanID names the rule that keeps a resource away from the node of a turn.
func (t Turn) BanID(resource string) string { return "roll-" + resource + "-" + t.Node }
