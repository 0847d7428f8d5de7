package hosts

import (
	"bytes"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Where the keeper's mounts are, in its own mount namespace.
const (
	labDir    = "/mnt"
	commonDir = labDir + "/common" // a lower layer of all hosts
)

// mountLab makes the place for everything that the hosts write: memory.
func mountLab() error {
	if err := unix.Mount("holdfast-hosts", labDir, "tmpfs", 0, "mode=0755"); err != nil {
		return fmt.Errorf("cannot mount a tmpfs for the hosts: %w", err)
	}
	return os.Mkdir(commonDir, 0o755)
}

// WriteFiles puts files below a root.
func WriteFiles(root string, files []File) error {
	for _, f := range files {
		if err := writeFile(root, f); err != nil {
			return fmt.Errorf("file %s: %w", f.Path, err)
		}
	}
	return nil
}

func writeFile(root string, f File) error {
	if !filepath.IsAbs(f.Path) {
		return errors.New("the path must be absolute")
	}
	path := filepath.Join(root, f.Path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if f.Mode.IsDir() {
		return os.MkdirAll(path, f.Mode.Perm())
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if f.Link != "" {
		return os.Symlink(f.Link, path)
	}
	mode := f.Mode
	if mode == 0 {
		mode = 0o644
	}
	data := io.Reader(bytes.NewReader(f.Data))
	if f.From != "" {
		from, err := os.Open(f.From)
		if err != nil {
			return err
		}
		defer from.Close()
		data = from
	}
	to, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, data)
	return errors.Join(err, to.Chmod(mode), to.Close()) // the mode, whatever the umask is
}

func (h *host) dir() string  { return filepath.Join(labDir, h.name) }
func (h *host) root() string { return filepath.Join(h.dir(), "root") }

// systemFolders may be file systems of their own on this machine. An overlay does
// not look into what is mounted below it, so each of them gets another one.
var systemFolders = []string{"/usr", "/usr/local", "/var", "/var/lib", "/etc", "/opt"}

// overlay makes a folder of this machine that of the host, with a layer of its own
// for what the host writes.
func (h *host) overlay(folder string) error {
	place := filepath.Join(h.dir(), strings.ReplaceAll("layers"+folder, "/", "-"))
	root := filepath.Join(h.root(), folder)
	for _, dir := range []string{place + "/upper", place + "/work", root} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	lower := filepath.Join(h.lab.cfg.Root, folder)
	if _, err := os.Stat(filepath.Join(commonDir, folder)); err == nil {
		lower = filepath.Join(commonDir, folder) + ":" + lower
	}
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%s/work", lower, place, place)
	if err := unix.Mount("overlay", root, "overlay", 0, options); err != nil {
		return fmt.Errorf("cannot mount an overlay on %s: %w", folder, orModule(err, "overlay"))
	}
	return nil
}

// makeRoot makes a host's disk: an overlay over this machine's root or Config.Root, with the
// identity of a machine of its own. It runs on the keeper's thread.
func (h *host) makeRoot() error {
	if err := h.overlay("/"); err != nil {
		return err
	}
	points, err := mountPoints("/proc/thread-self/mountinfo")
	if err != nil {
		return err
	}
	for _, point := range systemFolders {
		if !slices.Contains(points, filepath.Join(h.lab.cfg.Root, point)) {
			continue
		}
		if err := h.overlay(point); err != nil {
			return err
		}
	}
	if err := WriteFiles(h.root(), []File{
		{Path: "/etc/machine-id", Mode: 0o444, Data: fmt.Appendf(nil, "%x\n", md5.Sum([]byte(h.lab.id+h.name)))},
		{Path: "/etc/hostname", Data: []byte(h.name + "\n")},
		h.lab.HostsFile(),
		{Path: "/etc/fstab"},
	}); err != nil {
		return err
	}
	if err := h.forgetMachine(); err != nil {
		return err
	}
	return h.chooseUnits()
}

// names is /etc/hosts of every host.
func (l *Lab) names() string {
	names := "127.0.0.1 localhost\n"
	for _, h := range l.hosts {
		names += fmt.Sprintf("%s %s\n", h.addresses[0][0].Addr(), h.name)
	}
	if !l.cfg.WithClient {
		names += fmt.Sprintf("%s %s\n", l.client.addresses[0][0].Addr(), Client)
	}
	return names
}

// notInherited is what a host does not take over from this machine: that services
// may not be started, and that this machine is a node of a cluster.
var notInherited = []string{
	"usr/sbin/policy-rc.d", "var/lib/holdfast", "var/lib/holdfast-witness",
	"etc/systemd/system/holdfast*.service", "etc/systemd/system/holdfast*.service.d",
}

func (h *host) forgetMachine() error {
	for _, pattern := range notInherited {
		found, err := filepath.Glob(filepath.Join(h.root(), pattern))
		if err != nil {
			return err
		}
		for _, path := range found {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
	}
	return nil
}

// wanted are the units that a host boots with. Whatever else this machine has
// enabled stays off: a host is to run what its test starts.
var wanted = []string{
	"dbus.service", "dbus.socket", "systemd-journald.service", "systemd-journald.socket", "systemd-journald-dev-log.socket",
	"systemd-tmpfiles-setup.service", "systemd-tmpfiles-setup-dev.service", "systemd-sysusers.service", "systemd-user-sessions.service",
	"systemd-logind.service", "systemd-journal-flush.service",
}

// bootGenerators make units for a machine's consoles, boot disks and kernel command line. A host has none of its own,
// and systemd would run them all at each boot and reload.
var bootGenerators = []string{"cryptsetup", "debug", "getty", "gpt-auto", "hibernate-resume", "integritysetup", "run", "system-update", "veritysetup"}

// chooseUnits enables the wanted units and no others.
func (h *host) chooseUnits() error {
	etc := filepath.Join(h.root(), "etc/systemd/system")
	lib := filepath.Join(h.root(), "usr/lib/systemd/system")
	enabled, err := filepath.Glob(filepath.Join(etc, "*.wants/*"))
	if err != nil {
		return err
	}
	for _, link := range enabled {
		if err := os.Remove(link); err != nil {
			return err
		}
	}
	needless, err := filepath.Glob(filepath.Join(lib, "*.wants/*"))
	if err != nil {
		return err
	}
	var masks []File
	for _, link := range needless {
		unit := filepath.Base(link)
		set := filepath.Base(filepath.Dir(link))
		if strings.HasPrefix(set, "initrd") || slices.Contains(wanted, unit) || strings.HasSuffix(unit, ".target") && unit != "getty.target" {
			continue
		}
		masks = append(masks, File{Path: "/etc/systemd/system/" + unit, Link: "/dev/null"})
	}
	for _, name := range bootGenerators {
		masks = append(masks, File{Path: "/etc/systemd/system-generators/systemd-" + name + "-generator", Link: "/dev/null"})
	}
	masks = append(masks, File{Path: "/etc/systemd/system/default.target", Link: "/usr/lib/systemd/system/multi-user.target"})
	return WriteFiles(h.root(), masks)
}

// Install puts files into a host, whether it is on or off.
func (l *Lab) Install(name string, files ...File) error {
	h, err := l.host(name)
	if err != nil {
		return err
	}
	return l.keeper.do(func() error { return WriteFiles(h.root(), files) })
}

// Read reads a file of a host's disk, whether it is on or off. What lies on a
// mount of the host's own, as /run and /tmp, is not seen.
func (l *Lab) Read(name, path string) (data []byte, err error) {
	h, err := l.host(name)
	if err != nil {
		return nil, err
	}
	err = l.keeper.do(func() error {
		data, err = os.ReadFile(filepath.Join(h.root(), path))
		return err
	})
	return data, err
}
