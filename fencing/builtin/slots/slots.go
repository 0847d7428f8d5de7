package slots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/parallel"
	"github.com/holdfast-ha/holdfast/internal/sbdmessage"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Name is how a configuration names this agent.
const Name = "sbd"

// Device is the fence device.
type Device struct {
	// Starting reports whether this node is waiting to start the cluster alone. It must then know that the target
	// does not run in any boot. Starting may be nil. It is a pointer because Device must remain comparable.
	Starting *func() bool
}

// diskLimit is how long one access to a disk may take, and pace is the time
// between two looks.
const (
	diskLimit = 3 * time.Second
	pace      = time.Second
)

// Metadata describes the device.
func (Device) Metadata() agent.Metadata {
	return agent.Metadata{
		Name: Name, ShortDesc: "Fencing through messages on shared disks and a watchdog on every node (SBD)",
		LongDesc: "Each node's daemon polls the node's slot on the disks. If the daemon cannot do so, the hardware watchdog resets the node.\n" +
			"Prepare the disks once with 'crm sbd create'. Use one disk, or three that fail independently; with two, both are needed to fence.\n" +
			"For nodes that run the distribution's sbd service, use fence_sbd.",
		Params: []agent.Param{
			{Name: "devices", Type: "string", Required: true, ShortDesc: "One to three disks, separated by commas; the same on every node"},
			{Name: "watchdog", Type: "string", Default: "/dev/watchdog", HasDefault: true, ShortDesc: "The watchdog device on each target node"},
			{Name: "allow_virtual", Type: "boolean", Default: "false", HasDefault: true, ShortDesc: "Allow use on virtual machines. This is risky: a paused virtual machine is considered fenced, but continues running when it is resumed"},
			{Name: "crashdump", Type: "boolean", Default: "false", HasDefault: true, ShortDesc: "Write a crash dump instead of a plain reset"},
			{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "The name of the target node"},
			{Name: "port", Type: "string", Deprecated: true, ShortDesc: "Old name of plug"},
			{Name: "sbd_path", Type: "string", Deprecated: true, ShortDesc: "Ignored: no external program is run"},
			{Name: "method", Type: "string", Deprecated: true, ShortDesc: "Ignored: the device only writes a message to the disks"},
		},
		Actions: []agent.ActionInfo{
			{Name: fencing.Off}, {Name: fencing.Reboot}, {Name: fencing.Status}, {Name: fencing.List}, {Name: fencing.Monitor}, {Name: fencing.ValidateAll},
		},
	}
}

// Disks are the paths in the parameter devices.
func Disks(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",; \t", r) })
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	v := d.Metadata().Values(req.Params)
	set, err := sbd.Open(Disks(v.Text("devices")), diskLimit)
	if set == nil {
		return failure(err)
	} // else err is about single disks, which tell it again when they are read
	defer set.Close()
	node := v.Text("plug")
	switch {
	case req.Action == fencing.List:
		return list(set)
	case req.Action == fencing.Monitor || req.Action == fencing.ValidateAll:
		return outcome(fencing.Succeeded, check(look(set, "")))
	case node == "":
		return failure(errors.New("the fence device needs the parameter plug, the name of the target node"))
	case req.Action == fencing.Status:
		return status(ctx, set, node, req)
	}
	from, err := os.Hostname()
	if err != nil {
		return failure(fmt.Errorf("cannot determine the host name: %w", err))
	}
	m := sbd.Message{Kind: sbd.Reset, From: from, Boot: req.Boot}
	switch {
	case req.Boot == 0:
		return failure(fmt.Errorf("cannot fence %s, because its boot number is not known", node))
	case v.Flag("crashdump"):
		m.Kind = sbd.Crashdump
	case req.Action == fencing.Off:
		m.Kind = sbd.Off
	}
	delivery := sbdmessage.New(node, m, len(set))
	delivery.AllBoots = d.Starting != nil && (*d.Starting)()
	return deliver(ctx, set, delivery)
}

func outcome(o fencing.Outcome, err error) agent.Result {
	if err != nil {
		return failure(err)
	}
	return agent.Result{Outcome: o}
}

func failure(err error) agent.Result {
	return agent.Result{Outcome: fencing.Failure, Reason: err.Error()}
}

// deliver sends the message and waits until the target is surely off.
func deliver(ctx context.Context, set sbd.Set, s *sbdmessage.Delivery) agent.Result {
	tick := time.NewTicker(pace)
	defer tick.Stop()
	for {
		write, proof, err := s.Step(time.Now(), look(set, s.Target))
		switch {
		case err != nil:
			return failure(err)
		case proof != "":
			return agent.Result{Outcome: fencing.Succeeded, Reason: proof}
		}
		var all sync.WaitGroup
		for _, i := range write {
			all.Go(func() { _ = set[i].Send(s.Target, s.Message) }) // the next look shows whether it is there
		}
		all.Wait()
		if notify.Wait(ctx, tick.C) != nil {
			return failure(fmt.Errorf("%s is not confirmed off yet; confirmation may take %v: raise pcmk_reboot_timeout and pcmk_off_timeout", s.Target, s.Wait()+2*sbdmessage.QuietTime))
		}
	}
}

// look reads all disks at the same time.
func look(set sbd.Set, node string) []sbdmessage.View {
	return parallel.Map(set, func(disk *sbd.Disk) sbdmessage.View { return read(disk, node) })
}

// read looks at one disk, and at a node's slot there if one is named.
func read(disk *sbd.Disk, node string) sbdmessage.View {
	h, slots, err := disk.Slots()
	if err != nil || node == "" {
		return sbdmessage.View{Header: h, Err: err}
	}
	for _, s := range slots {
		if strings.EqualFold(s.Node, node) {
			return sbdmessage.View{Header: h, Slot: s}
		}
	}
	return sbdmessage.View{Header: h, Err: fmt.Errorf("%s: node %s has no slot on this disk", disk.Path(), node)}
}

// check says whether a message could be sent by these disks.
func check(views []sbdmessage.View) error {
	var errs []error
	for _, v := range views {
		switch {
		case v.Err != nil:
			errs = append(errs, v.Err)
		case v.Header.MessageWait < 2*v.Header.Watchdog:
			return fmt.Errorf("msgwait %v is less than twice the watchdog's timeout %v: recreate the slots with crm sbd create", v.Header.MessageWait, v.Header.Watchdog)
		}
	}
	if good := len(views) - len(errs); good <= len(views)/2 {
		return fmt.Errorf("only %d of %d disks are usable, which is not a majority: %w", good, len(views), errors.Join(errs...))
	}
	return nil
}

// status tells whether a node writes into its slot. One that is not watched is
// neither on nor off: the device could not fence it.
func status(ctx context.Context, set sbd.Set, node string, req agent.Request) agent.Result {
	first := look(set, node)
	if err := check(first); err != nil {
		return failure(err)
	}
	if sleep.For(ctx, sbdmessage.QuietTime) != nil {
		return failure(ctx.Err())
	}
	result := agent.Result{Outcome: fencing.IsOff}
	for i, v := range look(set, node) {
		beat := v.Slot.Beat
		switch {
		case v.Err != nil || first[i].Err != nil:
		case beat.State == sbd.Unwatched:
			return failure(fmt.Errorf("%s is not watching its SBD slot, so it cannot be fenced through SBD: see its daemon's log", node))
		case req.Shot > 0 && v.Header.ResetTime(beat.Watchdog)+2*sbdmessage.QuietTime > req.Shot:
			return failure(fmt.Errorf("fencing %s may take %v, but the timeout is only %v: set pcmk_reboot_timeout and pcmk_off_timeout", node, v.Header.ResetTime(beat.Watchdog)+2*sbdmessage.QuietTime, req.Shot))
		case beat != first[i].Slot.Beat && (req.Boot == 0 || beat.Boot == req.Boot):
			result.Outcome = fencing.IsOn
		}
	}
	return result
}

func list(set sbd.Set) agent.Result {
	seen := map[string]bool{}
	var lines strings.Builder
	for _, disk := range set {
		_, slots, err := disk.Slots()
		if err != nil {
			continue // the others have the same nodes; monitor tells about a lost disk
		}
		for _, s := range slots {
			if s.Node != "" && !seen[s.Node] {
				seen[s.Node] = true
				fmt.Fprintf(&lines, "%s,\n", s.Node)
			}
		}
	}
	return agent.Result{Outcome: fencing.Succeeded, Stdout: lines.String()}
}
