package drill

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/policy"
)

type action string

const (
	query action = "query-devices"
	move  action = "move"
	fence action = "fence"
)

type result string

const (
	notRun      result = "not-run"
	passed      result = "passed"
	failed      result = "failed"
	skipped     result = "skipped"
	unneeded    result = "unneeded" // the resource was already on the node
	interrupted result = "interrupted"
)

// step is an entry of the plan, and later its result.
type step struct {
	Action   action   `json:"action"`
	Resource string   `json:"resource,omitempty"`
	Node     string   `json:"node,omitempty"`
	Affects  []string `json:"affects,omitempty"` // other resources that move, stop or restart
	Returns  bool     `json:"returns,omitempty"` // the resource prefers its node, and goes back within this step
	Result   result   `json:"result"`
	Reason   string   `json:"reason,omitempty"`
	Outages  []outage `json:"outages,omitempty"`

	placement []policy.Placement // expected after a move
}

// outage is the longest time between two answers of an address.
type outage struct {
	Address string `json:"address"`
	Probe   string `json:"probe"` // the kind of check
	From    string `json:"from"`
	MS      int64  `json:"outage-ms"`
	Ongoing bool   `json:"ongoing,omitempty"` // it had not ended when the step failed
}

type report struct {
	Passed bool    `json:"passed"`
	DryRun bool    `json:"dry-run,omitempty"`
	Steps  []*step `json:"steps"`
}

// String names the step.
func (s *step) String() string {
	switch {
	case s.Action == query:
		return "query the fence devices of " + s.Node
	case s.Action == fence:
		return "fence " + s.Node
	case s.Node == "":
		return "move " + s.Resource
	case s.Returns:
		return "move " + s.Resource + " to " + s.Node + " and back"
	}
	return "move " + s.Resource + " to " + s.Node
}

func planText(steps []*step) string {
	lines := []string{"Plan:"}
	for _, s := range steps {
		switch {
		case s.Result == skipped:
			lines = append(lines, fmt.Sprintf("  do not %s: %s", s, s.Reason))
		case len(s.Affects) > 0:
			lines = append(lines, fmt.Sprintf("  %s (also affects %s)", s, strings.Join(s.Affects, ", ")))
		default:
			lines = append(lines, "  "+s.String())
		}
	}
	return strings.Join(lines, "\n")
}

func (r report) text() string {
	rows, untested := [][]string{{"STEP", "RESULT", "ADDRESS", "OUTAGE", "PROBE"}}, ""
	for _, s := range r.Steps {
		if s.Result == skipped {
			untested += fmt.Sprintf("Did not %s: %s\n", s, s.Reason)
		} else if len(s.Outages) == 0 && s.Result != unneeded {
			rows = append(rows, []string{s.String(), string(s.Result), "-", "-", "-"})
		}
		for _, o := range s.Outages {
			length := fmt.Sprintf("%.1fs", float64(o.MS)/1000)
			if o.Ongoing {
				length = "over " + length
			}
			rows = append(rows, []string{s.String(), string(s.Result), o.Address, length, o.Probe + " from " + o.From})
		}
	}
	if r.Passed {
		return console.Table(rows) + untested + "The drill passed.\n"
	}
	return console.Table(rows) + untested
}
