package apitypes

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Change is the answer to an accepted change.
type Change struct {
	Changed bool   `json:"changed"`           // false: all was as asked, and nothing was written; of a dry run: whether it would be
	Index   uint64 `json:"index"`             // of the change in the log; wait from here
	Version int64  `json:"version"`           // version of the active configuration
	Text    string `json:"text"`              // what was done, a sentence
	Object  string `json:"object,omitempty"`  // the resource or node that it is about
	Plan    *Plan  `json:"plan,omitempty"`    // set instead of all others for a dry run
	DryRun  bool   `json:"dry-run,omitempty"` //

	Held   []string `json:"held,omitempty"`   // why it has no effect now, and what ends that
	Partly bool     `json:"partly,omitempty"` // Held concerns only a part of its object: the rest is acted on
	Notes  []string `json:"notes,omitempty"`  // what is left to do for a person, or is not known
	Resets []string `json:"resets,omitempty"` // the connections of virtual servers that a standby, ban, move or restart ends

	// StillStopped lists the settings that keep a resource's members or parents stopped after it is started.
	StillStopped []ManualRule `json:"still-stopped,omitempty"`

	// Findings are all that the rules say of the change. Notes and Resets repeat their texts.
	Findings finding.List `json:"findings,omitempty"`
}

// Plan is what would happen.
type Plan struct {
	Index       uint64             `json:"index"`             // of the state that it was made on
	Base        int64              `json:"base"`              // the version of the configuration that it starts from
	Changes     []config.Change    `json:"changes,omitempty"` // of the configuration
	Actions     []policy.Action    `json:"actions"`           // in order; without parameters, which may be secret
	Moves       []lookup.Movement  `json:"moves"`             // the resources that will move, stop or start
	Blocked     []policy.Blocked   `json:"blocked,omitempty"` // the actions that the change requires but that cannot run
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
	Older       int                `json:"older-warnings,omitempty"` // so many of them, the last ones, are about nothing that changes
	Ends        []ManualRule       `json:"ends,omitempty"`           // what operators asked of resources that are removed
	Exposed     []string           `json:"exposed,omitempty"`        // nodes that can be fenced now, and could not be any more
	Nodes       []policy.NodeView  `json:"nodes"`
	Placement   []policy.Placement `json:"placement"` // once everything is done

	// AfterPromotion are stopped in Placement, and start once a clone that the plan starts is promoted.
	AfterPromotion []string `json:"after-promotion,omitempty"`
	// Renamed are the new names, by the old ones, of resources that stop and then start under another name.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Doubts name the promotions of degraded instances, and the starts on nodes that lack something, which may fail.
	Doubts []string `json:"doubts,omitempty"`
	// Imagined is what imagined events lead to before any action: which nodes are lost, and whether quorum is.
	Imagined []string `json:"imagined,omitempty"`
	// Down name what serves now, and runs or is promoted nowhere after an action or imagined events.
	Down []string `json:"down,omitempty"`
	// Unserved names the virtual servers that keep running but lose their last server.
	Unserved []string `json:"unserved,omitempty"`
	// Undrained name the drained servers that get connections again under another name, and those whose
	// new weight is overridden by a manually set weight.
	Undrained []string `json:"undrained,omitempty"`
	// Resets say which connections through virtual servers are ended, and where an address loses its tracked service.
	Resets []string `json:"resets,omitempty"`
	// Turns are the steps that follow on one node at a time.
	Turns []PlannedTurn `json:"turns,omitempty"`

	// Deferred say what of a change waits for the end of a maintenance.
	Deferred []string `json:"deferred,omitempty"`
	// Later is what moves afterwards, once the clones that start have set their node attributes.
	Later *Later `json:"later,omitempty"`
	// Findings are all that the rules say of the change. Doubts, Unserved, Undrained, Resets and Deferred repeat their texts.
	Findings finding.List `json:"findings,omitempty"`
}

// ExposedText says what follows for the nodes in Exposed, or is "". A device that was stopped by hand
// is still tried, so it is not certain that they could not be fenced.
func (p *Plan) ExposedText() string {
	if len(p.Exposed) == 0 || p.Diagnostics.FencingOff() {
		return ""
	}
	return "no fence device protects " + strings.Join(p.Exposed, ", ") + ": no resource can start there, even after a crash, " +
		"and resources running there may stay down if their node is lost"
}

// Text is the plan for people: the actions with reasons.
func (p *Plan) Text() string {
	var b strings.Builder
	if err := render.Actions(&b, &policy.Plan{Actions: p.Actions, Blocked: p.Blocked}); err != nil {
		return err.Error() // writing to memory does not fail
	}
	return b.String()
}

// Later is what follows a plan once the clones that it starts have set their node attributes.
type Later struct {
	If    []string          `json:"if"` // the values that are supposed: "chk_nginx = passes on n1"
	Moves []lookup.Movement `json:"moves"`
}

// Grants are the changes by which somebody may get a right. A file that is older than the cluster's
// copy brings back what was taken away since, and no action in the plan shows that.
func (p *Plan) Grants() []string {
	var out []string
	for _, c := range p.Changes {
		for _, a := range c.Arguments {
			if a.Sign != config.Removed && a.Name != "description" && (strings.HasPrefix(c.Kind, "acl_") || c.Kind == "fleet" && a.Name != "run" || c.Kind == "options" && a.Name == "enable-acl") {
				out = append(out, fmt.Sprintf("%s gets %s = %q", c.ID, a.Name, a.New))
			}
		}
	}
	return out
}

// LaterText is a sentence about Later, or "".
func (p *Plan) LaterText() string {
	if p.Later == nil {
		return ""
	}
	moves := lists.Strings(p.Later.Moves)
	return "Then, once " + strings.Join(p.Later.If, " and ") + ": " + strings.Join(moves, ", ")
}

// UnservedError is the refusal that the plan's change meets unless it is forced, or nil.
func (p *Plan) UnservedError() error {
	if len(p.Unserved) == 0 {
		return nil
	}
	return Errorf(Unsafe, "with this change %s (-F overrides this)", strings.Join(p.Unserved, "; "))
}
