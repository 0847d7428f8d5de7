package power

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// lamp is a machine that takes a while to follow its switch.
type lamp struct {
	on     bool
	slow   time.Duration // until a command shows; negative: never
	refuse error         // what Set says
	blind  int           // so many questions fail after a command
	log    []string

	due  time.Time
	want bool
	deaf int
}

func (l *lamp) IsOn(context.Context) (bool, error) {
	if l.deaf > 0 {
		l.deaf--
		return false, errors.New("no answer")
	}
	if l.slow >= 0 && !l.due.IsZero() && !time.Now().Before(l.due) {
		l.on = l.want
	}
	return l.on, nil
}

func (l *lamp) Set(_ context.Context, on bool) error {
	l.log = append(l.log, word(on))
	if l.refuse == nil {
		l.want, l.due, l.deaf = on, time.Now().Add(l.slow), l.blind
	}
	return l.refuse
}

func TestOnlyTheStatusCounts(t *testing.T) {
	refused := errors.New("command refused")
	for name, c := range map[string]struct {
		lamp   lamp
		action fencing.Action
		params string
		want   fencing.Outcome
		reason string
		log    string
		took   time.Duration
	}{
		"off":            {lamp{on: true}, "off", "", "ok", "", "off", 0},
		"off, slowly":    {lamp{on: true, slow: 650 * time.Millisecond}, "off", "", "ok", "", "off", 700 * time.Millisecond},
		"off, then dark": {lamp{on: true, blind: 2}, "off", "", "ok", "", "off", 300 * time.Millisecond},
		"says so, lies": {
			lamp{on: true, slow: -1},
			"off", "power_timeout=10", "failed",
			"the machine is still on 10s after the command to power off", "off", 9500 * time.Millisecond,
		},
		"refuses":               {lamp{on: true, refuse: refused}, "off", "", "failed", "command refused", "off", 0},
		"refuses, but is off":   {lamp{refuse: refused}, "off", "", "ok", "", "off", 0},
		"cannot be asked":       {lamp{on: true, deaf: 1}, "off", "", "failed", "no answer", "", 0},
		"waits":                 {lamp{on: true}, "off", "delay=3 power_wait=2", "ok", "", "off", 5 * time.Second},
		"reboot":                {lamp{on: true}, "reboot", "", "ok", "", "off on", 0},
		"no reboot without off": {lamp{on: true, slow: -1}, "reboot", "power_timeout=1", "failed", "the machine is still on 1s after the command to power off", "off", 700 * time.Millisecond},
		"status":                {lamp{on: true}, "status", "", "on", "", "", 0},
		"status off":            {lamp{}, "status", "", "off", "", "", 0},
		"status unknown":        {lamp{deaf: 1}, "status", "", "failed", "no answer", "", 0},
		"monitor":               {lamp{}, "monitor", "", "ok", "", "", 0},
		"validate":              {lamp{deaf: 1}, "validate-all", "", "ok", "", "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				params := map[string]string{}
				for p := range strings.FieldsSeq(c.params) {
					k, v, _ := strings.Cut(p, "=")
					params[k] = v
				}
				began := time.Now()
				got := Run(t.Context(), agent.Request{Action: c.action, Params: params}, agent.Metadata{Params: Params()}, &c.lamp)
				is := fmt.Sprint(got.Outcome, got.Reason, c.lamp.log, time.Since(began))
				if want := fmt.Sprint(c.want, c.reason, strings.Fields(c.log), c.took); is != want {
					t.Errorf("got  %s\nwant %s", is, want)
				}
			})
		})
	}
}

func TestStopsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		began := time.Now()
		got := Run(ctx, agent.Request{Action: fencing.Off}, agent.Metadata{Params: Params()}, &lamp{on: true, slow: -1})
		if got.Outcome != fencing.Failure || got.Reason != "the machine is still on" || time.Since(began) != 5*time.Second {
			t.Error(got, time.Since(began))
		}
	})
}
