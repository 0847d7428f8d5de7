package fencing

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEveryDeviceIsInALevelOrSaysWhyNot(t *testing.T) {
	devices := []Device{
		{Name: "spare", Agent: "fence_a", Targets: []string{"n1", "n2"}},
		{Name: "mine", Agent: "fence_a", Targets: []string{"n1"}},
		{Name: "other", Agent: "fence_a", Targets: []string{"n2"}},
		{Name: "off", Agent: "fence_a", Targets: []string{"n1"}, Disabled: true},
	}
	topology := []Topology{{Name: "n1", Target: "n1", Levels: []TopologyLevel{{Index: 1, Devices: []string{"mine"}}, {Index: 2, Devices: []string{"off"}}}}}
	levels, problems := Plan("n1", devices, topology, nil, Off)
	var got []string
	for _, p := range append(problems, Absent("n1", devices, levels, problems)...) {
		got = append(got, p.String())
	}
	want := []string{
		"off: level 2 for n1 is skipped: it is disabled (target-role = Stopped)",
		"other: is not used for n1: n1 is not one of its targets (n2)",
		"spare: is not used for n1: the fencing levels configured for n1 do not include this device",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A node that was fenced is off, and its device was removed: the executor reports that it
// cannot switch the node on, so that it is tried again.
func TestNothingToSwitchOnWith(t *testing.T) {
	r := Receipt{Action: Reboot, Target: "n2", Boot: 3, Class: Power, At: origin}
	o := New(Spec{ID: "wake", Target: "n2", Boot: 3, Action: Reboot, Fenced: &r}, origin)
	for _, e := range o.Step(origin, Tick{}) {
		if d, ok := e.(Done); ok && d.Dark != "" {
			return
		}
	}
	t.Fatal("the node counts as switched on")
}
