package executor

import "github.com/holdfast-ha/holdfast/crm/state"

// Ward is the former name of [MonitoredResource].
//
// Deprecated: Use [MonitoredResource].
type Ward = MonitoredResource

// Wards is the former name of [MonitoredResources].
//
// Deprecated: Use [MonitoredResources].
type Wards = MonitoredResources

// DropStrangers is the former name of [MonitoredResources.DropUnknown].
//
// Deprecated: Use [MonitoredResources.DropUnknown].
func (w MonitoredResources) DropStrangers(me *state.Node, settled func(name string) bool) []string {
	return w.DropUnknown(me, settled)
}
