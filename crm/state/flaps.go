package state

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// A failure for a lost link or disk is cleared when that is back, so it never adds up to
// migration-threshold. A link that keeps going down is therefore counted here.
const (
	flapLosses = 3                // so many losses in a row are flapping
	flapGap    = 10 * time.Minute // a longer time without a loss ends the row
	flapHold   = time.Hour        // flapping counts for so long after its last loss
	oneLoss    = time.Second      // the failures of one loss are cleared within this time
)

// Flap counts how often in a row a running resource has lost what it needs on a node, and got it back.
type Flap struct {
	Losses int    `json:"losses"`
	Since  int64  `json:"since"` // when the first one was over, Unix milliseconds
	Last   int64  `json:"last"`  // the same of the last one
	Reason string `json:"reason,omitempty"`
}

// Until is when the node is trusted with the resource again; zero if the losses are too few to matter.
func (f Flap) Until() time.Time {
	if f.Losses < flapLosses {
		return time.Time{}
	}
	return time.UnixMilli(f.Last).Add(flapHold)
}

// goesOn says whether a loss at a time belongs to this row.
func (f Flap) goesOn(at int64) bool {
	return at-f.Last <= flapGap.Milliseconds() || time.UnixMilli(at).Before(f.Until())
}

// countFlap takes note of a failure that is about to be cleared because its cause is gone. A failed
// start interrupted nothing, and does not count.
func (t *transition) countFlap(n *Node, rsc, operation string) {
	failure := n.Failures[rsc+"#"+operation]
	if failure.Count == 0 || operation == policy.TaskStart+"_0" {
		return
	}
	name, at := tree.BaseName(rsc), t.c.clusterTime()
	flaps := clone(n.Flaps)
	maps.DeleteFunc(flaps, func(_ string, f Flap) bool { return !f.goesOn(at) })
	f, known := flaps[name]
	switch {
	case !known:
		f.Since = at
	case at >= f.Last && at-f.Last < oneLoss.Milliseconds():
		return
	}
	f.Losses, f.Last, f.Reason = f.Losses+1, at, failure.Reason
	flaps[name] = f
	n.Flaps = flaps
}

// forgetFlaps ends the rows of the resources that a person cleans up on a node.
func (t *transition) forgetFlaps(node string, cleaned func(rsc string) bool) {
	if len(t.s.Nodes[node].Flaps) == 0 {
		return
	}
	n := t.node(node)
	n.Flaps = clone(n.Flaps)
	if maps.DeleteFunc(n.Flaps, func(rsc string, _ Flap) bool { return cleaned(rsc) }); len(n.Flaps) == 0 {
		n.Flaps = nil
	}
}
