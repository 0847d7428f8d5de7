// Package libvirt is a fence device that powers virtual machines off and on with virsh. Unlike fence_virsh,
// which logs in to the hypervisor, it runs virsh locally with a connection URI such as
// qemu+ssh://root@host/system.
//
// A machine counts as off only when virsh reports "shut off". Authentication is left to libvirt, so virsh
// receives no secrets. virsh is killed at the deadline.
package libvirt

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/power"
)

// Name is how a configuration names this agent.
const Name = "libvirt"

// Device is the fence device.
type Device struct{}

// Metadata describes the device.
func (Device) Metadata() agent.Metadata {
	return agent.Metadata{
		Name: Name, ShortDesc: "Controls the power of a virtual machine, using virsh",
		LongDesc: "Built in, but it needs virsh on the nodes (package libvirt-clients), and a way to log in to the hypervisor without\n" +
			"a prompt: a key for qemu+ssh, a certificate for qemu+tls. If a machine's name differs from its node name, map it\n" +
			"with pcmk_host_map.",
		Params: append([]agent.Param{
			{Name: "uri", Type: "string", Default: "qemu:///system", HasDefault: true, ShortDesc: "The hypervisor, for example qemu+ssh://root@kvm1/system"},
			{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "Name or UUID of the machine"},
			{Name: "port", Type: "string", Deprecated: true, ShortDesc: "Old name of plug"},
			{Name: "missing_as_off", Type: "boolean", ShortDesc: "Treat a machine that is unknown to the hypervisor as off; use this only if it cannot run on another hypervisor"},
		}, power.Params()...),
		Actions: append(power.Actions(), agent.ActionInfo{Name: fencing.List}),
	}
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	v := d.Metadata().Values(req.Params)
	m := machine{hypervisor: hypervisor(v.Text("uri")), name: v.Text("plug"), missingIsOff: v.Flag("missing_as_off")}
	switch {
	case req.Action == fencing.List || req.Action == fencing.Monitor:
		names, err := m.virsh(ctx, "list", "--all", "--name")
		res := power.Result(err)
		res.Stdout = strings.Join(strings.Fields(names), "\n")
		return res
	case req.Action == fencing.ValidateAll:
		_, err := exec.LookPath("virsh")
		return power.Result(err)
	case m.name == "":
		return power.Result(errors.New("the fence device needs the parameter plug, the machine's name"))
	}
	return power.Run(ctx, req, d.Metadata(), m)
}

// hypervisor is the URI of one.
type hypervisor string

// virsh runs one command of virsh and returns what it prints.
func (h hypervisor) virsh(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "virsh", append([]string{"--quiet", "--connect=" + string(h)}, args...)...)
	cmd.Env = append(cmd.Environ(), "LC_ALL=C")
	cmd.WaitDelay = 250 * time.Millisecond // ssh below it may hold the output open
	out, err := cmd.Output()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("no answer from %s", h)
	case errors.Is(err, exec.ErrNotFound):
		return "", errors.New("virsh is not installed on this node: install the package libvirt-clients")
	case errors.As(err, &exit):
		said, _, _ := strings.Cut(strings.TrimSpace(string(exit.Stderr)), "\n")
		return "", refusal(strings.TrimPrefix(said, "error: "))
	}
	return strings.TrimSpace(string(out)), err
}

// refusal is what virsh says when it does not do as told.
type refusal string

func (r refusal) Error() string { return "virsh: " + string(r) }

// missing tells that the hypervisor has no such machine.
func (r refusal) missing() bool { return strings.Contains(string(r), "failed to get domain") }

// machine is a power.Switch.
type machine struct {
	hypervisor
	name         string
	missingIsOff bool
}

// IsOn asks for the machine's state. A paused or crashed one has its memory
// still, and so is on.
func (m machine) IsOn(ctx context.Context) (bool, error) {
	state, err := m.virsh(ctx, "domstate", "--domain", m.name, "--reason")
	state, reason, _ := strings.Cut(state, " (")
	var said refusal
	switch {
	case errors.As(err, &said) && said.missing() && m.missingIsOff:
		return false, nil
	case err != nil:
		return false, err
	case state == "shut off" && reason == "migrated)":
		return false, fmt.Errorf("%s has migrated away from %s, and may run on another hypervisor", m.name, m.hypervisor)
	case state == "shut off":
		return false, nil
	case slices.Contains([]string{"running", "idle", "paused", "in shutdown", "pmsuspended", "blocked", "crashed"}, state):
		return true, nil
	}
	return false, fmt.Errorf("virsh reports the unknown state %.40q for %s", state, m.name)
}

// Set destroys or starts the machine; in libvirt's words, destroying leaves its
// disks as they are.
func (m machine) Set(ctx context.Context, on bool) error {
	verb := "destroy"
	if on {
		verb = "start"
	}
	_, err := m.virsh(ctx, verb, "--domain", m.name)
	return err
}
