package watchdogonly

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

func TestAWatchedNodeIsResetInTime(t *testing.T) {
	d := Device{Watched: func(node string) (uint64, time.Duration, error) {
		if node == "n3" {
			return 7, 10 * time.Second, nil
		}
		return 0, 0, errors.New(node + " is not watched")
	}}
	for name, c := range map[string]struct {
		device Device
		node   string
		action fencing.Action
		boot   uint64
		limit  time.Duration
		want   fencing.Outcome
		reason string
		took   time.Duration
	}{
		"fenced":          {d, "n3", fencing.Reboot, 7, time.Minute, fencing.Succeeded, "the node had no quorum for 23s", 23 * time.Second},
		"another boot":    {d, "n3", fencing.Reboot, 8, time.Minute, fencing.Failure, "boot number 7 of n3, but the fencing request is for boot number 8", 0},
		"not watched":     {d, "n2", fencing.Reboot, 7, time.Minute, fencing.Failure, "n2 is not watched", 0},
		"too little time": {d, "n3", fencing.Reboot, 7, 20 * time.Second, fencing.Failure, "set pcmk_reboot_timeout", 0},
		"no cluster":      {Device{}, "n3", fencing.Reboot, 7, time.Minute, fencing.Failure, "only the daemon", 0},
		"asked":           {d, "n3", fencing.Status, 0, time.Minute, fencing.IsOn, "", 0},
		"asked, too late": {d, "n3", fencing.Status, 0, 20 * time.Second, fencing.Failure, "set pcmk_reboot_timeout", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				got := c.device.Run(t.Context(), agent.Request{
					Agent: Name, Action: c.action, Boot: c.boot, Timeout: c.limit, Shot: c.limit, Params: map[string]string{"plug": c.node},
				})
				if took := time.Since(began); got.Outcome != c.want || !strings.Contains(got.Reason, c.reason) || took != c.took {
					t.Errorf("%+v after %v", got, took)
				}
			})
		})
	}
}

func TestValidationAsksWhetherTheWatchdogCanBeArmed(t *testing.T) {
	d := Device{CanArm: func(device string, virtual bool) error {
		if device != "/dev/watchdog" || !virtual {
			return errors.New("no " + device)
		}
		return nil
	}}
	for want, params := range map[string]map[string]string{
		"":                 {"allow_virtual": "true"},
		"no /dev/watchdog": {},
		"no /dev/wtachdog": {"allow_virtual": "true", "watchdog": "/dev/wtachdog"},
	} {
		if r := d.Run(t.Context(), agent.Request{Action: fencing.ValidateAll, Params: params}); r.Reason != want || (r.Err() == nil) != (want == "") {
			t.Errorf("%v: %+v", params, r)
		}
	}
}
