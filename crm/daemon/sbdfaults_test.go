package daemon

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
)

func TestALostSBDDiskIsAWarning(t *testing.T) {
	var d Daemon
	d.lostDisks.Store("/dev/lost", true)
	d.lostDisks.Store("/dev/back", false)
	if got := d.sbdFaults(10).Findings(); len(got) != 1 || !got.Has(fault.SBDDiskLost) {
		t.Errorf("got %v", got)
	}
	if got := d.sbdFaults(9); len(got) > 0 {
		t.Errorf("in format 9: %v", got)
	}
}
