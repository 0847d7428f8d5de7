package precheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// AskForWatchdog asks the members whether they have the device of a new or changed watchdog block.
func (r *Round) AskForWatchdog(after *config.Watchdog) {
	if before := r.state.Config.Cluster; after == nil || before.WatchdogMS > 0 && before.Watchdog == after.Device {
		return
	}
	for _, node := range r.members() {
		r.ask(node, AskWatchdog.about("watchdog", "device", after.Device), func(a Answer) { r.remarks.note(node, a, finding.Finding{Object: after.Device}) })
	}
}

// watchdog looks for the device. It does not open it, which would start it.
func (Machine) watchdog(_ context.Context, q Question) Answer {
	if _, err := os.Stat(q.Params["device"]); errors.Is(err, fs.ErrNotExist) {
		return Answer{Reason: fmt.Sprintf("there is no %s, so no watchdog resets the node if it hangs", q.Params["device"])}
	}
	return Answer{}
}
