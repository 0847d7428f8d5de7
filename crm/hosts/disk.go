package hosts

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Disk is a disk that all hosts share: a loop device, of which every host has a
// node of its own. (A bind mount would do as well, were it not that a systemd
// takes it for a mount of its own and unmounts it after a while.)
type Disk struct {
	Path string // the device, inside every host

	lab   *Lab
	major uint32
	minor uint32
}

// DiskConfig says which disk to make.
type DiskConfig struct {
	Path  string // below /dev, such as /dev/vg/data
	Size  int    // in MiB
	Type  string // of its file system; empty: none, the disk is blank
	Files []File // what the file system holds, for ext4 only
	// ImageDir is the directory for the image of a disk that is too large for memory. The caller removes it.
	ImageDir string
}

// NewDisk makes a shared disk of a size in MiB, with an ext4 file system on it
// into which the files are written. It is gone when the lab is closed.
func (l *Lab) NewDisk(name string, size int, files ...File) (*Disk, error) {
	return l.MakeDisk(DiskConfig{Path: "/dev/" + name, Size: size, Type: "ext4", Files: files})
}

// MakeDisk makes a shared disk, which is gone when the lab is closed.
func (l *Lab) MakeDisk(c DiskConfig) (*Disk, error) {
	if filepath.Clean(c.Path) != c.Path || filepath.Dir(c.Path) == "/" || !strings.HasPrefix(c.Path, "/dev/") || c.Size < 1 {
		return nil, fmt.Errorf("hosts: a disk needs a path below /dev and a size of at least 1 MiB, not %q and %d", c.Path, c.Size)
	}
	d := &Disk{Path: c.Path, lab: l}
	image := filepath.Join(cmp.Or(c.ImageDir, labDir), strings.ReplaceAll(strings.TrimPrefix(c.Path, "/dev/"), "/", "-")+".disk")
	if err := l.keeper.do(func() error { return c.write(image) }); err != nil {
		return nil, fmt.Errorf("hosts: disk %s: %w", c.Path, err)
	}
	if err := d.attach(image); err != nil {
		return nil, fmt.Errorf("hosts: disk %s: %w", c.Path, err)
	}
	l.mu.Lock()
	l.disks = append(l.disks, d)
	l.mu.Unlock()
	return d, l.each(func(h *host) error {
		if life := h.current(); life != nil {
			return d.giveTo(life)
		}
		return nil
	})
}

// write makes the disk's image.
func (c *DiskConfig) write(image string) error {
	f, err := os.OpenFile(image, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(int64(c.Size)<<20), f.Close()); err != nil {
		return err
	}
	if c.Type == "" {
		return nil
	}
	args := []string{image}
	if c.Type == "ext4" {
		content := image + ".content"
		if err := os.MkdirAll(content, 0o755); err != nil {
			return err
		}
		defer os.RemoveAll(content)
		if err := WriteFiles(content, c.Files); err != nil {
			return err
		}
		// The journal is small, and no table is left to be written while a test measures.
		args = []string{"-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=0", "-d", content, image}
	}
	out, err := exec.Command("mkfs."+c.Type, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("mkfs.%s: %w: %s", c.Type, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// attach makes the image a loop device, which detaches itself when nobody has it
// open any more.
func (d *Disk) attach(image string) error {
	var file *os.File
	err := d.lab.keeper.do(func() (err error) {
		file, err = os.OpenFile(image, os.O_RDWR, 0)
		return err
	})
	if err != nil {
		return err
	}
	defer file.Close()
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer control.Close()
	for range 10 { // another process may take the free one first
		n, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return err
		}
		loop, err := os.OpenFile(fmt.Sprintf("/dev/loop%d", n), os.O_RDWR, 0)
		if err != nil {
			return err
		}
		config := unix.LoopConfig{Fd: uint32(file.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
		if err := unix.IoctlLoopConfigure(int(loop.Fd()), &config); errors.Is(err, unix.EBUSY) {
			loop.Close()
			continue
		} else if err != nil {
			loop.Close()
			return err
		}
		var st unix.Stat_t
		if err := unix.Fstat(int(loop.Fd()), &st); err != nil {
			loop.Close()
			return err
		}
		d.major, d.minor = unix.Major(st.Rdev), unix.Minor(st.Rdev)
		d.lab.onClose(loop.Close)
		return nil
	}
	return errors.New("no free loop device")
}

// giveTo makes the device's node in a host that is on.
func (d *Disk) giveTo(l *life) error {
	node := fmt.Sprintf("/proc/%d/root%s", l.init, d.Path)
	if err := os.MkdirAll(filepath.Dir(node), 0o755); err != nil {
		return err
	}
	return unix.Mknod(node, unix.S_IFBLK|0o660, int(unix.Mkdev(d.major, d.minor)))
}

// giveDisks makes the nodes of all disks in a host that boots, before it looks
// for them.
func (h *host) giveDisks(l *life) error {
	h.lab.mu.Lock()
	disks := slices.Clone(h.lab.disks)
	h.lab.mu.Unlock()
	for _, d := range disks {
		if err := d.giveTo(l); err != nil {
			return fmt.Errorf("disk %s: %w", d.Path, err)
		}
	}
	return nil
}
