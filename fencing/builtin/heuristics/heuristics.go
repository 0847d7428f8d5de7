// Package heuristics provides a pseudo fence device that prevents a node from fencing others when it appears
// isolated itself. If two halves of a cluster race to fence each other, the half that can still reach the
// outside network should win. The device precedes the real one in a fencing level, a list of devices that
// must all succeed. It probes outside addresses, such as a router's, and fails if too few respond. The real
// device is then not run.
//
// The device controls no power, so on its own it never counts as fencing a node. To minimize downtime, it
// probes all addresses concurrently and returns as soon as enough have responded.
package heuristics

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/power"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Device is the fence device.
type Device struct{}

// Metadata describes the device.
func (Device) Metadata() agent.Metadata {
	return agent.Metadata{
		Name: fencing.HeuristicsAgent, ShortDesc: "Allows a node to fence only while it can reach the external network",
		LongDesc: "List this device before the real fence device in a fencing level. A node that reaches too few of the addresses, or whose\n" +
			"command fails, does not fence with that level. Choose addresses that are outside the cluster, such as the gateway or a switch.",
		Params: []agent.Param{
			{Name: "ping_targets", Type: "string", ShortDesc: "Addresses to ping, separated by spaces or commas"},
			{Name: "ping_needed", Type: "integer", Default: "1", HasDefault: true, ShortDesc: "How many of the addresses must answer"},
			{Name: "ping_timeout", Type: "second", Default: "2", HasDefault: true, ShortDesc: "How long to wait for an answer; each address is pinged three times in this period"},
			{Name: "command", Type: "string", ShortDesc: "A shell command that must succeed, within the device's timeout"},
		},
		Actions: []agent.ActionInfo{{Name: fencing.Off}, {Name: fencing.Monitor}, {Name: fencing.ValidateAll}},
	}
}

// Run answers one request. A monitor asks the same as a fencing, so that the
// status shows on which node it would fail.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	v := d.Metadata().Values(req.Params)
	targets := strings.FieldsFunc(v.Text("ping_targets"), func(r rune) bool { return r == ',' || r == ' ' })
	command, needed := v.Text("command"), v.Number("ping_needed")
	switch {
	case len(targets) == 0 && command == "":
		return power.Result(errors.New("the fence device needs the parameter ping_targets or command"))
	case len(targets) > 0 && (needed < 1 || needed > len(targets)):
		return power.Result(fmt.Errorf("ping_needed = %d, but %d addresses are given", needed, len(targets)))
	case req.Action == fencing.ValidateAll:
		return power.Result(nil)
	}
	if len(targets) > 0 {
		if err := reach(ctx, targets, needed, v.Time("ping_timeout")); err != nil {
			return power.Result(err)
		}
	}
	if command != "" {
		return power.Result(run(ctx, command))
	}
	return power.Result(nil)
}

// run runs the command. It and what it started end with the request.
func run(ctx context.Context, command string) error {
	cmd := program.Command(ctx, "/bin/sh", "-c", command)
	cmd.WaitDelay = 250 * time.Millisecond
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the command failed: %w", err)
	}
	return nil
}
