package dispatch

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestALostAlertIsToldUntilOneArrives(t *testing.T) {
	c := newCluster(t, config.Alert{Name: "chat", Kind: "webhook", URL: "http://127.0.0.1/hook"})
	d, to := c.dispatcher("n1"), recipients(c.alerts, "")[0]
	d.Lost = &Losses{}
	d.report(t.Context(), to, 1, "", errors.New("refused"))
	if now := time.Now(); len(d.Lost.Warnings(now)) != 1 || len(d.Lost.Warnings(now.Add(lossTold))) != 0 {
		t.Errorf("after a loss: %q", d.Lost.Warnings(now))
	}
	d.report(t.Context(), to, 1, "", nil)
	if got := d.Lost.Warnings(time.Now()); len(got) != 0 {
		t.Errorf("after a delivery: %q", got)
	}
	d.report(t.Context(), to, 1, "", errors.New("refused"))
	d.Lost.keep(func() []recipient { return nil })
	if got := d.Lost.Warnings(time.Now()); len(got) != 0 {
		t.Errorf("after the alert was deleted: %q", got)
	}
}
