package try

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// vmFlags are the flags of "crm lab up" that concern virtual machines.
type vmFlags struct {
	enabled bool
	options lab.VMOptions
}

func (v *vmFlags) register(cmd *cobra.Command) {
	f, usual := cmd.Flags(), vm.DefaultHardware()
	f.BoolVar(&v.enabled, "vm", false, "use virtual machines instead of containers")
	f.StringVar(&v.options.Accel, "accel", usual.Accel, "with --vm: tcg (software emulation) or kvm")
	f.IntVar(&v.options.Memory, "memory", usual.Memory, "with --vm: memory of each host in MiB")
	f.IntVar(&v.options.LocalDisk, "local-disk", usual.LocalDisk, "with --vm: size of each host's /dev/local in MiB")
	f.StringSliceVar(&v.options.Packages, "package", nil, "with --vm: a Debian package to add to the image")
	accelerators := []string{vm.TCG + "\tsoftware emulation", vm.KVM + "\thardware virtualization"}
	// Registration fails only for a flag that does not exist.
	_ = cmd.RegisterFlagCompletionFunc("accel", cobra.FixedCompletions(accelerators, console.WordsOnly))
	_ = cmd.RegisterFlagCompletionFunc("package", cobra.NoFileCompletions)
}

// result returns the options, or nil for a lab of containers.
func (v *vmFlags) result(cmd *cobra.Command) (*lab.VMOptions, error) {
	if v.enabled {
		return &v.options, nil
	}
	for _, name := range []string{"accel", "memory", "local-disk", "package"} {
		if cmd.Flags().Changed(name) {
			return nil, exit.Errorf(exit.Usage, "--%s applies only to virtual machines: add --vm", name)
		}
	}
	return nil, nil
}

func newLabImage(app *console.App) *cobra.Command {
	var packages []string
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Build the image for virtual machines in advance",
		Long: `Build the Debian image that 'crm lab up --vm' boots, unless it is cached. The packages
come from this machine's apt sources. Each set of packages has its own image, in
/var/cache/holdfast/lab or in HOLDFAST_LAB_CACHE. To get newer packages, remove the
image's directory.`,
		Example: "  crm lab image\n  crm lab image --package lvm2 --package drbd-utils",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			image, err := lab.Image(cmd.Context(), packages, labProgress(app))
			if err != nil {
				return err
			}
			return app.Show(image, func() string { return "the guest image is in " + image.Dir + "\n" })
		},
	}
	cmd.Flags().StringSliceVar(&packages, "package", nil, "a Debian package to add to the image")
	_ = cmd.RegisterFlagCompletionFunc("package", cobra.NoFileCompletions) // the flag exists
	return cmd
}

// newLabGuestAgent is the service that runs in each virtual machine.
func newLabGuestAgent() *cobra.Command {
	return &cobra.Command{
		Use:     "guest-agent",
		Short:   "Run the lab's guest agent inside a virtual machine",
		Example: "  crm lab guest-agent",
		Hidden:  true,
		Args:    console.NoArguments,
		RunE:    func(cmd *cobra.Command, _ []string) error { return guest.Serve(cmd.Context()) },
	}
}
