package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// After a restart, a service that is still broken counts as well until its monitor or check has asked again.
// So the page does not vouch for one whose monitor has just failed, or fails at regular intervals.
const (
	unproven   = 2 * time.Minute // after a failure; the default grace and the answers that fail
	relapseGap = 5 * time.Minute // at most between the failures of one outage
)

// judged adds to the notice of a resource's failures what their times say.
func (n notice) judged(st *api.Status, events []history.Event) notice {
	var row []time.Time // the latest first
	var node string     // of the latest
	for _, e := range slices.Backward(events) {
		if e.Kind != history.Resource || !e.Failed || e.Task != policy.TaskMonitor || state.BaseName(e.Resource) != n.Resource {
			continue
		}
		if len(row) > 0 && row[len(row)-1].Sub(e.At) > relapseGap {
			break
		}
		if len(row) == 0 || row[len(row)-1].Sub(e.At) > time.Second { // two monitors may report one failure
			row, node = append(row, e.At), cmp.Or(node, e.Node)
		}
	}
	path := find(st.Resources, n.Resource)
	if len(row) == 0 || path == nil || len(path[len(path)-1].Instances) != 1 { // of a clone, other instances serve
		return n
	}
	switch age := st.Time.Sub(row[0]); {
	case len(row) > 1 && path[len(path)-1].Instances[0].Node == node && age < row[0].Sub(row[1])*3/2:
		n.Detail = fmt.Sprintf("%d times, and a restart has not helped so far. The last time: %s", len(row), n.Detail)
		n.Tone, n.Text, n.Since, n.Past = bad, n.Resource+" keeps failing", row[len(row)-1], false
	case age < unproven:
		n.Unproven = true
	}
	return n
}
