package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/image"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// VMOptions describe hosts that are virtual machines.
type VMOptions struct {
	vm.Hardware
	Packages []string `json:"packages,omitempty"` // to add to the image
	Image    string   `json:"image,omitempty"`    // the image's directory, set by Up
	// Units are installed before the first boot, as a package would do. This saves each node a reload
	// of systemd when it joins the cluster.
	Units map[string]string `json:"units,omitempty"`
}

// The range of a machine's memory, in MiB.
const (
	minMemory = 256
	maxMemory = 65536
)

func (v *VMOptions) check(shared []Disk) error {
	switch {
	case v.Accel != vm.TCG && v.Accel != vm.KVM:
		return fail(api.BadRequest, "--accel must be tcg (software emulation) or kvm, not %q", v.Accel)
	case v.Memory < minMemory || v.Memory > maxMemory:
		return fail(api.BadRequest, "--memory must be between %d and %d MiB, not %d", minMemory, maxMemory, v.Memory)
	case v.LocalDisk < 1 || v.LocalDisk > maxDisk:
		return fail(api.BadRequest, "--local-disk must be between 1 and %d MiB, not %d", maxDisk, v.LocalDisk)
	}
	for _, d := range shared {
		if slices.Contains([]string{vm.LocalDisk, "/dev/vda", "/dev/vdb", "/dev/vdc", "/dev/vdd"}, d.Path) {
			return fail(api.BadRequest, "%s is a private disk of each virtual machine: choose another path for the shared disk", d.Path)
		}
	}
	return checkPackages(v.Packages)
}

func checkPackages(names []string) error {
	for _, name := range names {
		if err := image.CheckPackage(name); err != nil {
			return fail(api.BadRequest, "%v", err)
		}
	}
	return nil
}

// program is a prerequisite, with the Debian package that contains it.
type program struct{ name, debian string }

var (
	runPrograms   = []program{{vm.Emulator, "qemu-system-x86"}, {"mkfs.ext4", "e2fsprogs"}}
	buildPrograms = []program{{"mmdebstrap", "mmdebstrap"}, {"xz", "xz-utils"}, {"mkfs.ext4", "e2fsprogs"}}
)

// missing returns what this machine lacks to build the image, if necessary, and to run it.
func (v *VMOptions) missing() []string {
	programs := runPrograms
	if i, err := image.Find(v.Packages); err == nil && !i.Cached {
		programs = slices.Concat(runPrograms, buildPrograms)
	}
	missing := missingPrograms(programs)
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		missing = append(missing, "needs /dev/net/tun: run 'modprobe tun'")
	}
	if _, err := os.Stat("/dev/kvm"); err != nil && v.Accel == vm.KVM {
		missing = append(missing, "needs /dev/kvm for --accel kvm: run 'modprobe kvm_intel' or 'modprobe kvm_amd', or use --accel tcg")
	}
	return missing
}

// missingPrograms returns at most one reason, with a command that installs everything.
func missingPrograms(programs []program) []string {
	var names, packages []string
	for _, p := range programs {
		if _, err := exec.LookPath(p.name); err != nil && !slices.Contains(names, p.name) {
			names, packages = append(names, p.name), append(packages, p.debian)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("needs %s: run 'apt-get install %s'", list(names), strings.Join(packages, " "))}
}

// Image returns the guest image with these additional packages, and builds it unless it is cached.
func Image(ctx context.Context, packages []string, progress func(string)) (*image.Image, error) {
	if err := checkPackages(packages); err != nil {
		return nil, err
	}
	if runtime.GOARCH != "amd64" {
		return nil, fail(api.Unavailable, "virtual machines are available only on amd64, not on %s", runtime.GOARCH)
	}
	if os.Geteuid() != 0 {
		return nil, notRoot()
	}
	i, err := image.Find(packages)
	if err != nil {
		return nil, fail(api.Unavailable, "%v", err)
	}
	if missing := missingPrograms(buildPrograms); !i.Cached && len(missing) > 0 {
		return nil, fail(api.Unavailable, "building the guest image %s", missing[0])
	}
	if err := i.Ensure(ctx, progress); err != nil && ctx.Err() != nil {
		return nil, fail(api.Unavailable, "interrupted: the guest image was not built")
	} else if err != nil {
		return nil, fail(api.Unavailable, "could not build the guest image: %v", err)
	}
	return i, nil
}
