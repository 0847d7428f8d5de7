package reservation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/pr"
)

// Name is how a configuration names this agent.
const Name = "scsi"

// Device is the fence device.
type Device struct {
	// Self is this node and its boot. nil: outside of a cluster, where disks can be
	// looked at and nothing else.
	Self func() (node string, boot uint64)
	// Open opens a disk; nil: [pr.Open].
	Open func(path string) (pr.Disk, error)
}

// Metadata describes the device.
func (Device) Metadata() agent.Metadata {
	m := agent.Metadata{
		Name: Name, ShortDesc: "Persistent reservations of shared disks, SCSI or NVMe",
		LongDesc: "A fenced node cannot write to the disks. It stays powered on, and services that do not use the disks keep running, so\n" +
			"this device is for resources whose data is on them. Each node is unfenced when it joins, before anything starts on it.\n" +
			"In a two-node cluster, the survivor does not take over with this device alone: add one that switches the power off.",
		Params: []agent.Param{
			{Name: "devices", Type: "string", Required: true, ShortDesc: "The shared disks, separated by commas, as /dev/disk/by-id/... or /dev/mapper/...; the same on every node"},
			{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "The name of the target node"},
			{Name: "port", Type: "string", Deprecated: true, ShortDesc: "Old name of plug"},
		},
		Actions: []agent.ActionInfo{
			{Name: fencing.On, Automatic: true, OnTarget: true},
			{Name: fencing.Off},
			{Name: fencing.Status},
			{Name: fencing.Monitor},
			{Name: fencing.ValidateAll},
		},
	}
	for _, name := range []string{
		"aptpl", "debug", "debug_file", "delay", "disable_timeout", "logfile", "power_timeout", "power_wait", "quiet", "readonly",
		"sg_persist_path", "sg_turs_path", "vgs_path", "stonith_status_sleep", "verbose", "verbose_level",
	} {
		m.Params = append(m.Params, agent.Param{Name: name, Type: "string", Deprecated: true, ShortDesc: "Ignored: applies only to the external fence agent program"})
	}
	return m
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	if req.Action == fencing.On {
		// A registration must not complete after "on" was reported as failed, because the cluster
		// may then cut this node off. So "on" waits as long as the disks take.
		return d.run(ctx, req)
	}
	// A disk that hangs is left to the kernel. What it does late does no harm: an
	// "off" names the boot that it is about.
	answer := make(chan agent.Result, 1)
	go func() { answer <- d.run(ctx, req) }()
	select {
	case r := <-answer:
		return r
	case <-ctx.Done():
		return failure(errors.New("a disk does not answer"))
	}
}

func (d Device) run(ctx context.Context, req agent.Request) (res agent.Result) {
	defer func() {
		if p := recover(); p != nil {
			res = failure(fmt.Errorf("internal error in the fence agent (%v): please report it", p))
		}
	}()
	v := d.Metadata().Values(req.Params)
	node, paths := v.Text("plug"), split(v.Text("devices"))
	var do func(pr.Disk) error
	on := false
	switch req.Action {
	case fencing.Monitor, fencing.ValidateAll:
		do = check
	case fencing.Status:
		do = func(disk pr.Disk) error {
			registered, err := status(disk, node, req.Boot)
			on = on || registered
			return err
		}
	case fencing.On, fencing.Off:
		self, err := d.self(req, node)
		if err != nil {
			return failure(err)
		}
		do = func(disk pr.Disk) error { return register(disk, self) }
		if req.Action == fencing.Off {
			do = func(disk pr.Disk) error { return cutOff(disk, self, node, req.Boot) }
		}
	}
	switch {
	case len(paths) == 0:
		return failure(errors.New("the parameter devices lists no disks"))
	case node == "" && req.Action != fencing.Monitor && req.Action != fencing.ValidateAll:
		return failure(errors.New("the fence device needs the parameter plug, the name of the target node"))
	}
	if err := d.each(ctx, paths, do); err != nil {
		return failure(err)
	}
	return said(req.Action, on, node, len(paths))
}

// self is this node's key, for the two actions that need one.
func (d Device) self(req agent.Request, node string) (Key, error) {
	if d.Self == nil {
		return 0, errors.New("only a node's daemon can perform this action, because it requires the node's reservation key")
	}
	name, boot := d.Self()
	if req.Action == fencing.On && (!strings.EqualFold(name, node) || req.Boot != 0 && req.Boot != boot) {
		return 0, fmt.Errorf("a node can only unfence itself: the request is for boot %d of %s, but was received by boot %d of %s", req.Boot, node, boot, name)
	}
	if req.Action == fencing.Off && strings.EqualFold(name, node) {
		return 0, errors.New("a node cannot revoke its own disk access")
	}
	return KeyOf(name, boot), nil
}

// each does something with one disk after the other, in their order in the
// configuration: of two nodes that cut each other off, the one that loses at the
// first disk leaves the others alone.
func (d Device) each(ctx context.Context, paths []string, do func(pr.Disk) error) error {
	open := d.Open
	if open == nil {
		open = pr.Open
	}
	for _, path := range paths {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("timed out before accessing the disk %s", path)
		}
		disk, err := open(path)
		if err != nil {
			return err
		}
		err = errors.Join(do(disk), disk.Close())
		if _, named := errors.AsType[*fs.PathError](err); err != nil && !named {
			err = fmt.Errorf("%s: %w", path, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func said(action fencing.Action, on bool, node string, disks int) agent.Result {
	switch {
	case action == fencing.Status && on:
		return agent.Result{Outcome: fencing.IsOn}
	case action == fencing.Status:
		return agent.Result{Outcome: fencing.IsOff}
	case action == fencing.Off:
		return agent.Result{Outcome: fencing.Succeeded, Reason: fmt.Sprintf("%s has no key on %s", node, count(disks))}
	}
	return agent.Result{Outcome: fencing.Succeeded}
}

func count(disks int) string {
	if disks == 1 {
		return "the disk, which is reserved"
	}
	return fmt.Sprintf("any of %d disks, which are reserved", disks)
}

func split(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",; \t", r) })
}

func failure(err error) agent.Result {
	return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
}
