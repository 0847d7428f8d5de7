package precheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// reliedOn names the new fence devices that take the place of those in force by a topology: its
// target is left without a level of known devices. No device is removed for that.
func reliedOn(before, after *policy.Config) (devices []string) {
	if !slices.ContainsFunc(before.Resources, func(r policy.Resource) bool { return r.Class == "stonith" }) {
		return nil
	}
	targetOf := func(l policy.FenceLevel) [4]string {
		return [...]string{l.Target, l.TargetPattern, l.TargetAttribute, l.TargetValue}
	}
	added := func(l policy.FenceLevel) []string {
		return slices.DeleteFunc(slices.Clone(l.Devices), func(device string) bool { return state.FindResource(before, device) != nil })
	}
	covered := map[[4]string]bool{}
	for _, l := range after.FencingLevels {
		if len(l.Devices) > 0 && len(added(l)) == 0 {
			covered[targetOf(l)] = true
		}
	}
	for _, l := range after.FencingLevels {
		if !covered[targetOf(l)] {
			devices = append(devices, added(l)...)
		}
	}
	return devices
}

// AskForWatchdog asks the members whether they have the device of a new or changed watchdog block.
func (r *Round) AskForWatchdog(after *config.Watchdog) {
	if before := r.State.Config.Cluster; after == nil || before.WatchdogMS > 0 && before.Watchdog == after.Device {
		return
	}
	for _, node := range r.Members() {
		r.Ask(node, AskWatchdog.About("watchdog", "device", after.Device), func(a Answer) { r.Remarks.Note(node, a, finding.Finding{Object: after.Device}) })
	}
}

// watchdog looks for the device. It does not open it, which would start it.
func (Machine) watchdog(_ context.Context, q Question) Answer {
	if _, err := os.Stat(q.Params["device"]); errors.Is(err, fs.ErrNotExist) {
		return Answer{Reason: fmt.Sprintf("%s does not exist, so no watchdog resets the node if it hangs", q.Params["device"])}
	}
	return Answer{}
}
