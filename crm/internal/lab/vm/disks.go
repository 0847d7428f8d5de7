package vm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/image"
)

// LocalDisk is a blank disk that belongs to one machine.
const LocalDisk = "/dev/local"

// usrLocalSize, in MiB, leaves room for several versions of the program.
const usrLocalSize = 1024

// disk is a disk of a machine.
type disk struct {
	name    string // its mount point, or its path in /dev
	storage blockdev.Storage
	size    int64
	shared  bool
}

// createDisks returns the disks in the order that the initramfs expects. Each machine puts its
// overlay on those that are not shared.
func (g *Group) createDisks(ctx context.Context) ([]disk, error) {
	root, rootErr := g.openImage("/", image.Root)
	variable, varErr := g.openImage("/var", image.Var)
	usrLocal, usrErr := g.createUsrLocal(ctx)
	local, _, localErr := g.blankDisk(LocalDisk, g.cfg.LocalDisk)
	if err := cmp.Or(rootErr, varErr, usrErr, localErr); err != nil {
		return nil, err
	}
	disks := []disk{root, variable, usrLocal, local}
	for _, c := range g.cfg.Shared {
		d, file, err := g.blankDisk(c.Path, c.Size)
		if err == nil && c.Type != "" {
			err = format(ctx, file, "mkfs."+c.Type, formatTarget)
		}
		if err != nil {
			return nil, fmt.Errorf("disk %s: %w", c.Path, err)
		}
		d.shared = true
		disks = append(disks, d)
	}
	return disks, nil
}

func (g *Group) openImage(name, file string) (disk, error) {
	f, err := os.Open(filepath.Join(g.cfg.Image, file))
	if err != nil {
		return disk{}, fmt.Errorf("the guest image is damaged; remove its directory to have it rebuilt: %w", err)
	}
	g.open = append(g.open, f)
	info, err := f.Stat()
	if err != nil {
		return disk{}, err
	}
	return disk{name: name, storage: f, size: info.Size()}, nil
}

// blankDisk returns a disk in a sparse file that is already unlinked.
func (g *Group) blankDisk(name string, mib int) (disk, *os.File, error) {
	f, err := os.CreateTemp(cmp.Or(os.Getenv("TMPDIR"), "/var/tmp"), "holdfast-disk-")
	if err != nil {
		return disk{}, nil, err
	}
	g.open = append(g.open, f)
	d := disk{name: name, storage: f, size: int64(mib) << 20}
	return d, f, errors.Join(os.Remove(f.Name()), f.Truncate(d.size))
}

// createUsrLocal creates the file system with the program and the lab's units.
func (g *Group) createUsrLocal(ctx context.Context) (disk, error) {
	d, file, err := g.blankDisk(usrLocal, usrLocalSize)
	if err != nil {
		return d, err
	}
	root := filepath.Join(g.cfg.Dir, "staging")
	defer os.RemoveAll(root)
	if err := hosts.WriteFiles(root, append(systemFiles(g.cfg.Accel), g.cfg.Files...)); err != nil {
		return d, err
	}
	if err := os.Link(root+Program, root+agentProgram); err != nil {
		return d, err
	}
	if image.HasSELinux(g.cfg.Image) {
		if err := prepareSELinux(root); err != nil {
			return d, err
		}
	}
	return d, format(ctx, file, image.MakeFileSystem(root+usrLocal, formatTarget, fmt.Sprint(usrLocalSize, "M"))...)
}

// formatTarget is the path under which the command of format finds the file.
const formatTarget = "/proc/self/fd/3"

func format(ctx context.Context, file *os.File, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.ExtraFiles = []*os.File{file}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", argv[0], err, bytes.TrimSpace(out))
	}
	return nil
}
