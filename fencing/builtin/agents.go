package builtin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/heuristics"
	"github.com/holdfast-ha/holdfast/fencing/builtin/ipmi"
	"github.com/holdfast-ha/holdfast/fencing/builtin/libvirt"
	"github.com/holdfast-ha/holdfast/fencing/builtin/redfish"
	"github.com/holdfast-ha/holdfast/fencing/builtin/reservation"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// Device is a fence device that needs no program.
type Device interface {
	// Metadata says what the device can, as a program's metadata does. Actions
	// that are not listed are never asked for.
	Metadata() agent.Metadata
	// Run answers one request, whose parameters have passed the metadata's
	// check. ctx ends at the request's deadline; Run returns soon after, and
	// nothing of it goes on then. Off succeeds only if the target is surely off;
	// status answers [fencing.IsOn] or [fencing.IsOff]; list puts lines
	// "plug,alias" into Stdout. Reason says why it failed, without the device's
	// name and the action, which are put before it; or how a success is known, where
	// that is not plain.
	Run(ctx context.Context, req agent.Request) agent.Result
}

// Agents runs fence agents of both kinds. A built-in device hides a program of
// the same name.
type Agents struct {
	Devices  map[string]Device
	Programs agent.Runner

	known *remembered
}

// New returns the built-in devices beside the given programs.
func New(programs agent.Runner) Agents {
	return Agents{Programs: programs, known: &remembered{}, Devices: map[string]Device{
		fencing.ManualAgent:     manual{},
		fencing.HeuristicsAgent: heuristics.Device{},
		watchdogonly.Name:       watchdogonly.Device{},
		ipmi.Name:               ipmi.Device{},
		redfish.Name:            redfish.Device{},
		libvirt.Name:            libvirt.Device{},
		slots.Name:              slots.Device{},
		reservation.Name:        reservation.Device{},
	}}
}

// Installed returns the names of all agents, sorted.
func (a Agents) Installed() []string {
	names := slices.AppendSeq(a.Programs.Installed(), maps.Keys(a.Devices))
	slices.Sort(names)
	return slices.Compact(names)
}

// List asks a device for its plugs.
func (a Agents) List(ctx context.Context, d fencing.Device, action fencing.Action, timeout time.Duration) ([]fencing.Port, error) {
	if _, ok := a.Devices[d.Agent]; !ok {
		return a.Programs.List(ctx, d, action, timeout)
	}
	res := a.Run(ctx, agent.Request{Agent: d.Agent, Action: action, Params: d.AgentParams(), Timeout: timeout})
	if err := res.Err(); err != nil {
		return nil, err
	}
	ports, err := agent.ParseList(res.Stdout)
	if err != nil {
		return nil, fmt.Errorf("%s list: %w", d.Agent, err)
	}
	return ports, nil
}

// Run runs an agent once. It returns when the agent has answered, at the
// deadline, or when ctx ends.
func (a Agents) Run(ctx context.Context, req agent.Request) agent.Result {
	d, ok := a.Devices[req.Agent]
	if !ok {
		return a.Programs.Run(ctx, req)
	}
	began := time.Now()
	res := ask(ctx, d, req)
	res.Took = time.Since(began)
	res.Reason = agent.Redact(req.Params, res.Reason)
	res.Stdout, res.Stderr = agent.Redact(req.Params, res.Stdout), agent.Redact(req.Params, res.Stderr)
	return res
}

// ask puts a request to a device and makes its answer complete.
func ask(ctx context.Context, d Device, req agent.Request) agent.Result {
	prefix := fmt.Sprintf("%s %s: ", req.Agent, req.Action)
	if err := acceptable(d.Metadata(), req); err != nil {
		return agent.Result{Outcome: fencing.Failure, Code: -1, Reason: prefix + err.Error()}
	}
	limited, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	res := guarded(limited, d, req)
	said := ""
	if res.Reason != "" {
		said = ": " + res.Reason
	}
	switch {
	case res.Err() == nil: // a reason for a success is how it is known
	case ctx.Err() != nil:
		res.Outcome, res.Reason = fencing.Stopped, prefix+"cancelled before it answered"
	case times.Expired(limited):
		res.Outcome, res.Reason = fencing.TimedOut, fmt.Sprintf("%sno answer within %v%s", prefix, req.Timeout, said)
	default:
		res.Reason = prefix + res.Reason
	}
	res.Code = exitCode(res.Outcome)
	return res
}

// acceptable says why a request is not for this device. Values are not shown.
func acceptable(m agent.Metadata, req agent.Request) error {
	var errs []string
	for _, p := range m.Check(fencing.Device{Agent: req.Agent, Params: req.Params}) {
		errs = append(errs, p.Text)
	}
	switch {
	case !slices.ContainsFunc(m.Actions, func(i agent.ActionInfo) bool { return i.Name == req.Action }):
		return errors.New("the device does not support this action")
	case req.Timeout <= 0:
		return errors.New("the timeout is not positive")
	case len(errs) > 0:
		return errors.New(strings.Join(errs, "; "))
	}
	return nil
}

// guarded asks the device. A mistake in one device must not end the daemon that
// the whole node depends on.
func guarded(ctx context.Context, d Device, req agent.Request) (res agent.Result) {
	defer func() {
		if p := recover(); p != nil {
			res = agent.Result{Outcome: fencing.Failure, Reason: fmt.Sprintf("internal error in the fence agent (%v): please report it", p)}
		}
	}()
	return d.Run(ctx, req)
}

// exitCode is what a program would have ended with.
func exitCode(o fencing.Outcome) int {
	switch o {
	case fencing.Succeeded, fencing.IsOn:
		return 0
	case fencing.IsOff:
		return 2
	case fencing.TimedOut, fencing.Stopped:
		return -1
	default:
		return 1
	}
}
