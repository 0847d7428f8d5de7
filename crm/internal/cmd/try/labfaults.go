package try

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// onHosts completes a command that applies a change to the hosts in its arguments.
func onHosts(app *console.App, name *string, change *lab.Change, cmd *cobra.Command) *cobra.Command {
	cmd.Args = console.Takes(1, -1, "hosts")
	cmd.ValidArgsFunction = completeLabHosts(name)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		change.Hosts = args
		return changeLab(cmd.Context(), app, *name, *change)
	}
	return cmd
}

func newLabPanic(app *console.App, name *string) *cobra.Command {
	return onHosts(app, name, &lab.Change{Verb: lab.Panic}, &cobra.Command{
		Use:   "panic HOST…",
		Short: "Cause a kernel panic in virtual machines",
		Long: `Cause a kernel panic in virtual machines. A machine then has power but does nothing,
until it is fenced, its watchdog resets it, or you run 'crm lab kill'.`,
		Example: "  crm lab panic n1",
	})
}

func newLabPause(app *console.App, name *string) *cobra.Command {
	return onHosts(app, name, &lab.Change{Verb: lab.Pause}, &cobra.Command{
		Use:   "pause HOST…",
		Short: "Pause virtual machines",
		Long: `Pause virtual machines, as a hypervisor does. Their CPUs, clocks and watchdogs stop
until 'crm lab resume'. A paused machine can be fenced.`,
		Example: "  crm lab pause n1",
	})
}

func newLabResume(app *console.App, name *string) *cobra.Command {
	return onHosts(app, name, &lab.Change{Verb: lab.Resume}, &cobra.Command{
		Use:   "resume HOST…",
		Short: "Resume paused virtual machines",
		Long: `Resume paused virtual machines. Their clocks are then behind by the length of the
pause; 'crm lab clock HOST --offset 0' corrects that.`,
		Example: "  crm lab resume n1",
	})
}

func newLabSnapshot(app *console.App, name *string) *cobra.Command {
	change := &lab.Change{Verb: lab.Snapshot}
	cmd := onHosts(app, name, change, &cobra.Command{
		Use:   "snapshot HOST…",
		Short: "Save the private disks of virtual machines",
		Long: `Save the private disks of virtual machines for 'crm lab revert'. Memory and shared disks
are not saved, so the snapshot of a running machine is what a power cut would leave.
An earlier snapshot with the same name is replaced.`,
		Example: "  crm lab snapshot n1\n  crm lab snapshot n1 n2 --as before-upgrade",
	})
	cmd.Flags().StringVar(&change.Snapshot, "as", lab.DefaultSnapshot, "the name of the snapshot")
	return cmd
}

func newLabRevert(app *console.App, name *string) *cobra.Command {
	change := &lab.Change{Verb: lab.Revert}
	cmd := onHosts(app, name, change, &cobra.Command{
		Use:   "revert HOST…",
		Short: "Boot virtual machines from a snapshot",
		Long: `Cut the power of virtual machines, restore their private disks from a snapshot, and
wait until they have booted. Shared disks keep their current contents.`,
		Example: "  crm lab revert n1\n  crm lab revert n1 --to before-upgrade",
	})
	cmd.Flags().StringVar(&change.Snapshot, "to", lab.DefaultSnapshot, "the name of the snapshot")
	_ = cmd.RegisterFlagCompletionFunc("to", completeFromVMs(app, name, func(s *vm.Status) []string { return s.Snapshots })) // the flag exists
	return cmd
}

func newLabClock(app *console.App, name *string) *cobra.Command {
	change := &lab.Change{Verb: lab.Clock}
	cmd := onHosts(app, name, change, &cobra.Command{
		Use:   "clock HOST… --offset DURATION",
		Short: "Step the clocks of virtual machines",
		Long: `Step the wall clocks of virtual machines to the true time plus an offset. The offset
persists across boots, like that of a wrong hardware clock. An offset of 0 corrects
the clock.`,
		Example: "  crm lab clock n2 --offset 24h\n  crm lab clock n2 --offset -10m\n  crm lab clock n2 --offset 0",
	})
	offset := cmd.Flags().String("offset", "", "offset from the true time; a negative value sets the clock back")
	cmd.PreRunE = func(*cobra.Command, []string) (err error) {
		length, behind := strings.CutPrefix(strings.TrimPrefix(*offset, "+"), "-")
		if change.Offset, err = console.ParseDuration(length); err != nil || length == "" {
			return exit.Errorf(exit.Usage, "--offset needs a duration of up to ten years, such as 24h, -10m or 0, not %q", *offset)
		}
		if behind {
			change.Offset = -change.Offset
		}
		return nil
	}
	return cmd
}

func newLabDisk(app *console.App, name *string) *cobra.Command {
	change := lab.Change{Verb: lab.DiskFault}
	cmd := &cobra.Command{
		Use:   "disk fails|hangs|works [HOST…]",
		Short: "Make disks of virtual machines fail or hang",
		Long: `Make the shared disks fail or hang for these virtual machines, or for all of them. A disk
that fails returns I/O errors; one that hangs does not answer. The fault persists
across boots, until "works" repairs the disks.

--disk selects one shared disk, or a private one: /dev/local, /, /var or /usr/local.`,
		Example: "  crm lab disk fails n1\n  crm lab disk hangs n2 --disk /var\n  crm lab disk works",
		Args:    console.Takes(1, -1, "fails, hangs or works"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return console.Matching([]string{"fails\treturns I/O errors", "hangs\tdoes not answer", "works\tis repaired"}, nil, prefix), console.WordsOnly
			}
			return completeLabHosts(name)(cmd, args[1:], prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			change.DiskFault, change.Hosts = blockdev.Fault(args[0]), args[1:]
			return changeLab(cmd.Context(), app, *name, change)
		},
	}
	cmd.Flags().StringSliceVar(&change.Disks, "disk", nil, "only this disk, by its path or mount point")
	_ = cmd.RegisterFlagCompletionFunc("disk", completeFromVMs(app, name, func(s *vm.Status) []string { return mapkeys.Sorted(s.Disks) })) // the flag exists
	return cmd
}

// completeFromVMs offers words from the status of the lab's virtual machines.
func completeFromVMs(app *console.App, name *string, words func(*vm.Status) []string) console.Completer {
	return completeFromLab(app, name, func(s *lab.Status) []string {
		return fromVMs(s, func(h lab.Host) []string { return words(h.VM) })
	})
}

// completeFromLab offers words from the status of the lab.
func completeFromLab(app *console.App, name *string, words func(*lab.Status) []string) console.Completer {
	return app.Offer(func(ctx context.Context, _ *console.App, _ []string) []string {
		s, err := askLab(ctx, *name, (*lab.Client).Machines)
		if err != nil {
			return nil
		}
		all := words(s)
		slices.Sort(all)
		return slices.Compact(all)
	})
}

// fromVMs collects the lines that describe returns for each virtual machine.
func fromVMs(s *lab.Status, describe func(lab.Host) []string) (lines []string) {
	for _, h := range s.Hosts {
		if h.VM != nil {
			lines = append(lines, describe(h)...)
		}
	}
	return lines
}

func describeDisks(h lab.Host) (lines []string) {
	for _, disk := range mapkeys.Sorted(h.VM.Disks) {
		if fault := h.VM.Disks[disk]; fault != blockdev.Works {
			lines = append(lines, fmt.Sprintf("%s %s on %s", disk, fault, h.Name))
		}
	}
	return lines
}

func describeClock(h lab.Host) []string {
	offset, direction := time.Duration(h.VM.ClockOffsetMS)*time.Millisecond, "ahead"
	if offset == 0 {
		return nil
	} else if offset < 0 {
		direction = "behind"
	}
	return []string{fmt.Sprintf("the clock of %s is %v %s", h.Name, offset.Abs(), direction)}
}

func describeSnapshots(h lab.Host) []string {
	if len(h.VM.Snapshots) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Snapshots of %s: %s", h.Name, strings.Join(h.VM.Snapshots, ", "))}
}
