package state

import (
	"maps"

	"github.com/holdfast-ha/holdfast/policy"
)

// noteAnswer records in [State.Answered] that a fence device was started or monitored
// successfully. A probe does not ask the device.
func (t *transition) noteAnswer(op *Operation, rec policy.OpRecord) {
	asked := rec.Operation == policy.TaskStart || rec.Operation == policy.TaskMonitor && rec.IntervalMS > 0
	name := BaseName(op.Action.HistoryID)
	if !op.Remember || op.Class != "stonith" || !asked || failed(rec) || rec.Status != policy.OpDone || t.s.Answered[name] {
		return
	}
	if FindResource(t.s.Config.Policy, name) != nil {
		t.s.Answered = clone(t.s.Answered)
		t.s.Answered[name] = true
	}
}

// forgetAnswer takes a fence device out of [State.Answered].
func (t *transition) forgetAnswer(name string) {
	if !t.s.Answered[name] {
		return
	}
	t.s.Answered = clone(t.s.Answered)
	if delete(t.s.Answered, name); len(t.s.Answered) == 0 {
		t.s.Answered = nil
	}
}

// forgetChangedDevices forgets the answers of the devices that a new configuration changes or removes.
func (t *transition) forgetChangedDevices(from, to *policy.Config) {
	if len(t.s.Answered) == 0 {
		return
	}
	was, is := fenceDevices(from), fenceDevices(to)
	for name := range t.s.Answered {
		if is[name] == nil || !maps.Equal(was[name], is[name]) {
			t.forgetAnswer(name)
		}
	}
}
