package operate

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

func TestHowAFencingGoesOn(t *testing.T) {
	now := time.Now()
	st := &api.Status{Time: now, Fencing: []api.Fencing{
		{Target: "n2", Action: "off", Begun: now},
		{Target: "n3", Action: "reboot", Reason: "requested by root", Running: true, Attempt: 2, Executor: "n1", Begun: now.Add(-20 * time.Second), LastError: "ipmi-n3: no answer"},
	}}
	devices := devicesInOrder(&api.FenceLevels{Levels: []api.FenceLevel{
		{Devices: []api.FenceStep{{Device: "ipmi-n3"}}}, {Devices: []api.FenceStep{{Device: "pdu-a"}, {Device: "pdu-b"}}},
	}})
	want := "  still in progress: reboot of n3 for " + console.Ago(20*time.Second) + ": requested by root; attempt 2 by n1; last attempt: ipmi-n3: no answer; devices: ipmi-n3, then pdu-a and pdu-b\n" +
		"  Ctrl-C stops waiting, but fencing continues. If no device answers and you are sure that n3 is off: crm node confirm-off n3"
	if got := fencingNews(st, "n3", devices); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := fencingNews(st, "n1", devices); got != "" {
		t.Errorf("nobody fences n1: %s", got)
	}
}
