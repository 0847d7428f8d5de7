package lab

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Fault is how the fence device behaves when a host is to be fenced.
type Fault string

// The faults.
const (
	Works   Fault = "works"
	Refuses Fault = "refuses"
	Hangs   Fault = "hangs"
	Slow    Fault = "slow"
	Lies    Fault = "lies"
)

// Faults are all faults, with what each of them means.
func Faults() []string {
	return []string{
		string(Works) + "\tswitches hosts off and on, as usual",
		string(Refuses) + "\tanswers with an error and does nothing",
		string(Hangs) + "\tnever answers",
		string(Slow) + "\tneeds ten seconds",
		string(Lies) + "\tsays that it is done and does nothing",
	}
}

// device converts the fault to the fence device's own form.
func (m Fault) device() (hostagent.Fault, bool) {
	d, ok := map[Fault]hostagent.Fault{
		Works: {}, Refuses: {Refuse: true}, Hangs: {Hang: true}, Slow: {Slow: hostagent.Span(10 * time.Second)}, Lies: {Lie: true},
	}[m]
	return d, ok
}

// setFault changes how the device behaves towards hosts.
func (k *keeper) setFault(names []string, m Fault) error {
	fault, ok := m.device()
	if !ok {
		return fail(api.BadRequest, "a fence device works, refuses, hangs, is slow or lies, but not %q", m)
	}
	k.changing.Lock()
	defer k.changing.Unlock()
	for _, name := range names {
		k.fence.SetFault(name, fault)
		k.faults[name] = m
		if m == Works {
			delete(k.faults, name)
		}
	}
	return nil
}

// describeFaults says for which hosts the device misbehaves, a line for each fault.
func describeFaults(faults map[string]Fault) []string {
	var lines []string
	for _, m := range []Fault{Refuses, Hangs, Slow, Lies} {
		names := lists.Filter(slices.Sorted(maps.Keys(faults)), func(name string) bool { return faults[name] == m })
		if len(names) > 0 {
			verb := map[bool]string{true: "is slow", false: string(m)}[m == Slow]
			lines = append(lines, "the fence device "+verb+" when it is about "+list(names))
		}
	}
	return lines
}
