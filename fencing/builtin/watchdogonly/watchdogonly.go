// Package watchdogonly is a fence device that waits for the target's watchdog to expire. A node
// stops feeding its watchdog when a majority no longer confirms its membership, so after [ResetTime]
// it has either stopped the resources that require fencing, or was reset.
//
// The caller must guarantee that:
//   - the fencing request is in the replicated log before the device is called;
//   - the majority stops confirming a node's membership once that node is being fenced;
//   - [Device.Watched] derives its result from that same log.
package watchdogonly

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/softdog"
)

// Name is how a configuration names this agent.
const Name = "watchdog"

// ResetTime is how long after its fencing is in the log a node is surely reset, by a
// watchdog of a timeout: [sbd.Header.ResetTime] tells why, with "the log" for "the disks".
func ResetTime(watchdog time.Duration) time.Duration { return sbd.Header{}.ResetTime(watchdog) }

// Device is the fence device.
type Device struct {
	// Watched says in which boot a node is watched, and by a watchdog of which
	// timeout; or why it is not. nil, outside of a cluster, knows of no node.
	Watched func(node string) (boot uint64, timeout time.Duration, err error)
	// CanArm says why this node's watchdog could not be armed. With nil, nothing is known against it.
	CanArm func(device string, virtual bool) error
}

// Metadata describes the device.
func (Device) Metadata() agent.Metadata {
	return agent.Metadata{
		Name: Name, ShortDesc: "Self-fencing using only a watchdog on every node",
		LongDesc: "A node that has lost quorum stops the resources that require fencing, and is reset if that takes too long. The others wait until\n" +
			"that is certain: twice the timeout, plus 20%, plus one second. Requires three nodes, or two and a witness. A device \"sbd\" is faster\n" +
			"and needs disks; if one is configured, this device does nothing.",
		Params: []agent.Param{
			{Name: "timeout", Type: "second", Default: "10", HasDefault: true, ShortDesc: "The watchdog timeout; with 10 seconds, a lost node is considered fenced after 23 seconds"},
			{Name: "watchdog", Type: "string", Default: "/dev/watchdog", HasDefault: true, ShortDesc: "The watchdog device on each target node"},
			{Name: "software", Type: "boolean", Default: "false", HasDefault: true, ShortDesc: "Load the kernel module softdog on a node that has no watchdog device"},
			{Name: "allow_virtual", Type: "boolean", Default: "false", HasDefault: true, ShortDesc: "Allow use on virtual machines. This is risky: a paused virtual machine is considered fenced, but continues running when it is resumed"},
			{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "The name of the target node"},
			{Name: "port", Type: "string", Deprecated: true, ShortDesc: "Old name of plug"},
		},
		Actions: []agent.ActionInfo{{Name: fencing.Reboot}, {Name: fencing.Status}, {Name: fencing.Monitor}, {Name: fencing.ValidateAll}},
	}
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	v := d.Metadata().Values(req.Params)
	if req.Action == fencing.ValidateAll && d.CanArm != nil {
		err := d.CanArm(v.Text("watchdog"), v.Flag("allow_virtual"))
		if errors.Is(err, os.ErrNotExist) && v.Flag("software") {
			err = softdog.Available(ctx)
		} else if errors.Is(err, os.ErrNotExist) {
			err = fmt.Errorf("%w; load its driver, or set software = true", err)
		}
		if err != nil {
			return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
		}
	}
	if req.Action == fencing.Monitor || req.Action == fencing.ValidateAll {
		return agent.Result{Outcome: fencing.Succeeded}
	}
	wait, err := d.wait(v.Text("plug"), req)
	switch {
	case err != nil:
		return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
	case req.Action == fencing.Status:
		return agent.Result{Outcome: fencing.IsOn}
	}
	if err := sleep.For(ctx, wait); err != nil {
		return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
	}
	return agent.Result{Outcome: fencing.Succeeded, Reason: fmt.Sprintf("the node had no quorum for %v, so it has stopped its resources or its watchdog has reset it", wait)}
}

// wait returns the time until the target's watchdog has certainly reset it, or an error if
// that cannot be relied on.
func (d Device) wait(node string, req agent.Request) (time.Duration, error) {
	if d.Watched == nil {
		return 0, errors.New("only the daemon can perform this action, because it requires the watchdog status of the nodes")
	}
	boot, timeout, err := d.Watched(node)
	if err != nil {
		return 0, err
	}
	wait, limit := ResetTime(timeout), req.Timeout
	if req.Action == fencing.Status {
		limit = req.Shot
	}
	switch {
	case req.Action == fencing.Reboot && boot != req.Boot:
		return 0, fmt.Errorf("the watchdog was armed during boot number %d of %s, but the fencing request is for boot number %d", boot, node, req.Boot)
	case limit > 0 && limit <= wait:
		return 0, fmt.Errorf("fencing must wait %v for %s to reset itself, but the timeout is only %v: set pcmk_reboot_timeout", wait, node, limit)
	}
	return wait, nil
}
