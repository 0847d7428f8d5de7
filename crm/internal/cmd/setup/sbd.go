package setup

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
)

// diskLimit is how long one access to a disk may take.
const diskLimit = 5 * time.Second

// SBD is "crm sbd".
func SBD(app *console.App) *cobra.Command {
	return console.Noun("sbd", "Inspect and prepare disks with message slots (SBD)", newSBDList(app), newSBDMessage(app), newSBDCreate(app))
}

// sbdDisk is what is on one disk.
type sbdDisk struct {
	Disk     string         `json:"disk"`
	Error    string         `json:"error,omitempty"`
	UUID     string         `json:"uuid,omitempty"`
	Timeouts map[string]int `json:"timeouts,omitempty"` // seconds
	Slots    []sbdSlot      `json:"slots,omitempty"`
}

type sbdSlot struct {
	Index   int    `json:"index"`
	Node    string `json:"node,omitempty"`
	State   string `json:"state,omitempty"` // watched, unwatched or ending
	Boot    uint64 `json:"boot,omitempty"`  // that the state is of; 0: our daemon never watched it
	Message string `json:"message,omitempty"`
	From    string `json:"from,omitempty"`
	Error   string `json:"error,omitempty"`
}

func newSBDList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list DISK…",
		Short:   "List the slots of disks, and the messages in them",
		Example: "  crm sbd list /dev/disk/by-id/a /dev/disk/by-id/b",
		Args:    console.Takes(1, 3, "one to three disks"),
		RunE: func(_ *cobra.Command, args []string) error {
			disks, failed := []sbdDisk{}, ""
			for _, path := range args {
				d := readSBD(path)
				disks = append(disks, d)
				if d.Error != "" {
					failed = d.Error
				}
			}
			if err := app.Show(disks, func() string { return sbdText(disks) }); err != nil {
				return err
			}
			if failed != "" {
				return exit.Errorf(exit.NoInput, "%s", failed)
			}
			return nil
		},
	}
}

func readSBD(path string) sbdDisk {
	out := sbdDisk{Disk: path}
	d, err := sbd.OpenDisk(path, diskLimit)
	if err != nil {
		out.Error = err.Error()
		return out
	}
	defer d.Close()
	h, slots, err := d.Slots()
	if err != nil {
		out.Error = err.Error()
		return out
	}
	out.UUID = fmt.Sprintf("%x-%x-%x-%x-%x", h.UUID[:4], h.UUID[4:6], h.UUID[6:8], h.UUID[8:10], h.UUID[10:])
	out.Timeouts = map[string]int{}
	for name, t := range map[string]time.Duration{"watchdog": h.Watchdog, "allocate": h.Allocate, "loop": h.Loop, "msgwait": h.MessageWait} {
		out.Timeouts[name] = int(t / time.Second)
	}
	for _, s := range slots {
		slot := sbdSlot{Index: s.Index, Node: s.Node, Message: s.Message.Kind.String(), From: s.Message.From}
		if s.Beat.Boot != 0 {
			slot.State, slot.Boot = s.Beat.State.String(), s.Beat.Boot
		}
		if s.Err != nil {
			slot.Message, slot.Error = "", s.Err.Error()
		}
		out.Slots = append(out.Slots, slot)
	}
	return out
}

func sbdText(disks []sbdDisk) string {
	var b strings.Builder
	for _, d := range disks {
		if d.Error != "" {
			fmt.Fprintf(&b, "%s: cannot be used\n", d.Disk)
			continue
		}
		t := d.Timeouts
		fmt.Fprintf(&b, "%s: watchdog %d s, msgwait %d s, loop %d s\n", d.Disk, t["watchdog"], t["msgwait"], t["loop"])
		rows := [][]string{{"  SLOT", "NODE", "STATE", "MESSAGE", "FROM"}}
		for _, s := range d.Slots {
			message := s.Message
			if s.Error != "" {
				message = "UNREADABLE: " + s.Error
			}
			state := s.State
			if state != "" {
				state = fmt.Sprintf("%s in boot %d", state, s.Boot)
			}
			rows = append(rows, []string{fmt.Sprintf("  %d", s.Index), s.Node, state, message, s.From})
		}
		b.WriteString(console.Table(rows))
	}
	return b.String()
}

func newSBDMessage(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "message NODE WORD DISK…",
		Short: "Write a message into a node's slot, on a majority of the disks",
		Long: `Write a message into a node's slot: test, reset, off, crashdump, exit or clear. The write
succeeds when a majority of the disks has it. The node acts on the message only if its slot is
monitored, either by its distribution's sbd service or by Holdfast. Holdfast monitors the disks
of "sbd" fence devices, as 'crm sbd list' shows. A test message adds a line to the node's log.`,
		Example: "  crm sbd message n3 test /dev/disk/by-id/a\n  crm sbd message n3 clear /dev/disk/by-id/a",
		Args:    console.Takes(3, 5, "a node, a message and one to three disks"),
		RunE: func(_ *cobra.Command, args []string) error {
			kind, err := sbd.ParseKind(args[1])
			if err != nil {
				return exit.Errorf(exit.Usage, "%w", err)
			}
			host, err := os.Hostname()
			if err != nil {
				return exit.Errorf(exit.Failure, "cannot get the host name: %w", err)
			}
			if kind != sbd.Test && kind != sbd.Clear {
				if err := app.Confirm(clicodes.FencesNode, fmt.Sprintf("Node %s will act on %q immediately, which kills its resources. Continue?", args[0], kind)); err != nil {
					return err
				}
			}
			set, err := sbd.Open(args[2:], diskLimit)
			if set == nil {
				return exit.Errorf(exit.Usage, "%w", err)
			}
			defer set.Close()
			if err != nil {
				app.Note("warning: %v", err)
			}
			if err := set.Send(args[0], sbd.Message{Kind: kind, From: host}); err != nil {
				return exit.Errorf(exit.Unavailable, "%w", err)
			}
			return app.Print("wrote %s to the slot of %s\n", kind, args[0])
		},
	}
}

func newSBDCreate(app *console.App) *cobra.Command {
	h := sbd.DefaultHeader()
	cmd := &cobra.Command{
		Use:   "create DISK…",
		Short: "Initialize disks with empty SBD message slots",
		Long: `Write a header and 255 empty slots over the beginning of each disk. Everything that
was there is lost, and no node may be watching it. A disk that holds a file system, a
partition table, LVM, RAID, LUKS or swap, or is the device of a filesystem resource, is
refused without -F.`,
		Example: "  crm sbd create /dev/disk/by-id/a --watchdog 15s",
		Args:    console.Takes(1, 3, "one to three disks"),
	}
	cmd.Flags().Var((*console.Duration)(&h.Watchdog), "watchdog", "watchdog timeout: a node resets if it cannot read a majority of the disks for this long; msgwait is set to twice this value")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		h.MessageWait = 2 * h.Watchdog
		if err := h.Validate(); err != nil {
			return exit.Errorf(exit.Usage, "%w", err)
		}
		set, err := sbd.Open(args, diskLimit)
		if set != nil {
			defer set.Close()
		}
		if err != nil {
			return exit.Errorf(exit.NoInput, "%w", err)
		}
		uses, err := usesOf(cmd.Context(), app, set)
		if err != nil {
			return err
		}
		if len(uses) > 0 && !app.Force {
			return exit.Refuse(exit.Unsafe, clicodes.OverwritesDisk, "%s: creating slots would destroy existing data, so no disk was written (-F overwrites it anyway)", strings.Join(uses, "; "))
		}
		for _, use := range uses {
			app.Note("warning: %s", use)
		}
		if err := app.Confirm(clicodes.OverwritesDisk, "The beginning of "+strings.Join(args, ", ")+" will be overwritten. Continue?"); err != nil {
			return err
		}
		for _, d := range set {
			if err := d.Initialize(h); err != nil {
				return exit.Errorf(exit.CannotCreate, "%w", err)
			}
			if err := app.Print("%s was initialized with empty slots\n", d.Path()); err != nil {
				return err
			}
		}
		return nil
	}
	return cmd
}

// usesOf says for each disk that serves another purpose what it holds and which resource has it.
func usesOf(ctx context.Context, a *console.App, set sbd.Set) ([]string, error) {
	configured := configuredDisks(ctx, a)
	var out []string
	for _, d := range set {
		head, tail, err := d.Ends(filesystem.EndLength)
		if err != nil {
			return nil, exit.Errorf(exit.NoInput, "%w", err)
		}
		if _, err := sbd.DecodeHeader(head); err == nil {
			tail = nil // slots leave the end as it was, so what is there is older than they are
		}
		var uses []string
		if what := filesystem.Contents(head, tail); what != "" {
			uses = append(uses, "holds "+what)
		}
		for _, c := range configured {
			if !c.Slots && sameDisk(ctx, d.Path(), c) {
				uses = append(uses, "is the device of "+c.Resource)
			}
		}
		if len(uses) > 0 {
			out = append(out, d.Path()+" "+strings.Join(uses, " and "))
		}
	}
	return out, nil
}

// configuredDisks are the disks of the resources. Disks are also prepared before there is a cluster.
func configuredDisks(ctx context.Context, a *console.App) []config.Disk {
	d, err := configure.PresentDecoded(ctx, a)
	if err != nil && exit.CodeOf(err) != exit.NotConnected {
		a.Note("warning: cannot determine which disks the resources use: %v", err)
	}
	if d == nil {
		return nil
	}
	return config.Disks(d.Policy, registry.Set{Filesystem: new(filesystem.Agent)})
}

// sameDisk reports whether a path leads to a configured disk on this machine.
func sameDisk(ctx context.Context, path string, c config.Disk) bool {
	if number := filesystem.Number(ctx, path); number != "" {
		return number == filesystem.Number(ctx, c.Name)
	}
	one, _ := os.Stat(path)
	other, _ := os.Stat(c.Path)
	return os.SameFile(one, other)
}
