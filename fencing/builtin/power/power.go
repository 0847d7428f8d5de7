package power

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Switch is the power of one machine.
type Switch interface {
	IsOn(ctx context.Context) (bool, error)
	// Set asks for power or for none. It need not wait until that is so.
	Set(ctx context.Context, on bool) error
}

// Params are the parameters that [Run] reads, and the ones that fence agents
// have for their own sake, which are taken and not used: a device is switched
// from a program to a built-in one by changing its agent's name alone. unused
// names more of those.
func Params(unused ...string) []agent.Param {
	params := []agent.Param{
		{Name: "delay", Type: "second", Default: "0", HasDefault: true, ShortDesc: "Wait this long before switching off"},
		{Name: "power_wait", Type: "second", Default: "0", HasDefault: true, ShortDesc: "Wait this long after a command before checking the power state"},
		{Name: "power_timeout", Type: "second", Default: "20", HasDefault: true, ShortDesc: "How long a machine may take to power off or on"},
		{Name: "disable_timeout", Type: "string", ShortDesc: "If true, the agent's own timeouts are disabled, and only the pcmk_*_timeout parameters apply"},
	}
	for _, name := range append([]string{
		"debug", "debug_file", "plug_separator", "quiet", "retry_on", "stonith_status_sleep", "verbose", "verbose_level",
	}, unused...) {
		params = append(params, agent.Param{Name: name, Type: "string", Deprecated: true, ShortDesc: "Ignored: applies only to the external fence agent program"})
	}
	return params
}

// Actions are what [Run] answers.
func Actions() []agent.ActionInfo {
	return []agent.ActionInfo{
		{Name: fencing.On},
		{Name: fencing.Off},
		{Name: fencing.Reboot},
		{Name: fencing.Status},
		{Name: fencing.Monitor},
		{Name: fencing.ValidateAll},
	}
}

// pace is how one request takes its time.
type pace struct{ delay, wait, limit time.Duration }

// Between two looks at the power it first takes shortest, then ever longer.
const (
	shortest = 100 * time.Millisecond
	longest  = time.Second
)

// Run answers a request by a switch.
func Run(ctx context.Context, req agent.Request, m agent.Metadata, s Switch) agent.Result {
	v := m.Values(req.Params)
	p := pace{delay: v.Time("delay"), wait: v.Time("power_wait"), limit: v.Time("power_timeout")}
	var err error
	switch req.Action {
	case fencing.Status, fencing.Monitor:
		on, err := s.IsOn(ctx)
		return state(req.Action, on, err)
	case fencing.Off:
		err = p.off(ctx, s)
	case fencing.On:
		err = p.turn(ctx, s, true)
	case fencing.Reboot:
		if err = p.off(ctx, s); err == nil {
			// It was off, which is what a fencing is about; that it does not come
			// back is for people to see to, as with every other device.
			_ = p.turn(ctx, s, true)
		}
	case fencing.ValidateAll:
	default:
		err = errors.New("the device does not support this action")
	}
	return Result(err)
}

func state(action fencing.Action, on bool, err error) agent.Result {
	switch {
	case err != nil || action == fencing.Monitor:
		return Result(err)
	case on:
		return agent.Result{Outcome: fencing.IsOn}
	default:
		return agent.Result{Outcome: fencing.IsOff}
	}
}

// Result is success, or a failure for the reason that err gives.
func Result(err error) agent.Result {
	if err != nil {
		return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
	}
	return agent.Result{Outcome: fencing.Succeeded}
}

func (p pace) off(ctx context.Context, s Switch) error {
	if err := sleep.For(ctx, p.delay); err != nil {
		return err
	}
	return p.turn(ctx, s, false)
}

// turn switches and returns nil when the device's status says that it is so. A
// device that does not even tell its status is not worth waiting for. One that
// says "off" already is switched nevertheless: it may be on its way back.
func (p pace) turn(ctx context.Context, s Switch, on bool) error {
	if _, err := s.IsOn(ctx); err != nil {
		return err
	}
	refused := s.Set(ctx, on)
	if err := sleep.For(ctx, p.wait); err != nil {
		return errors.Join(refused, err)
	}
	var last error
	until := time.Now().Add(p.limit)
	for pause := shortest; ; pause = min(2*pause, longest) {
		is, err := s.IsOn(ctx)
		switch {
		case err == nil && is == on:
			return nil
		case err == nil:
			last = fmt.Errorf("the machine is still %s", word(is))
		default:
			last = err
		}
		if refused != nil {
			// Nothing will change, so there is nothing to wait for.
			return refused
		}
		if time.Now().Add(pause).After(until) {
			return fmt.Errorf("%w %v after the command to power %s", last, p.wait+p.limit, word(on))
		}
		if sleep.For(ctx, pause) != nil {
			return last
		}
	}
}

func word(on bool) string {
	if on {
		return "on"
	}
	return "off"
}
