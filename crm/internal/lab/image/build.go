package image

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// basePackages are installed in addition to Debian's essential packages.
var basePackages = []string{
	"systemd", "systemd-sysv", "udev", "dbus", "kmod", "iproute2", "iputils-ping", "nftables", "procps",
	"busybox-static", "e2fsprogs", "xfsprogs",
}

// builder is one build of an image.
type builder struct {
	image    *Image
	work     string // temporary directory
	progress func(string)
	version  string // of the kernel, once it is unpacked
}

func (b *builder) root(path string) string   { return filepath.Join(b.work, "root", path) }
func (b *builder) output(name string) string { return filepath.Join(b.work, "image", name) }

func (b *builder) build(ctx context.Context) error {
	if err := os.MkdirAll(b.output(""), 0o755); err != nil {
		return err
	}
	steps := []struct {
		name string
		run  func(context.Context) error
	}{
		{"downloading and installing Debian " + b.image.Release, b.bootstrap},
		{"unpacking the kernel", b.unpackKernel},
		{"creating the initramfs", b.writeInitramfs},
		{"creating the file systems", b.writeFileSystems},
	}
	b.progress("building the guest image; this takes a few minutes, and the result is cached")
	for n, step := range steps {
		b.progress(fmt.Sprintf("  [%d/%d] %s", n+1, len(steps), step.name))
		if err := step.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Hooks of mmdebstrap, which passes the root directory as $1.
const (
	mergeUsr = `for d in bin sbin lib lib64; do mkdir -p "$1/usr/$d" && ln -sfn "usr/$d" "$1/$d"; done`
	// The kernel is not installed, because that would generate a large initramfs that no guest uses.
	downloadKernel = `export APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" &&
apt-get download "$(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ { print $2; exit }')" && mv linux-image-*.deb kernel.deb`
)

// bootstrap installs the packages, and removes what must not reach a guest: the identity and the apt
// configuration of this machine, and the links that would start the packages' services at boot.
func (b *builder) bootstrap(ctx context.Context) error {
	sources, conf, err := aptConfiguration(ctx)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(b.work, "apt.conf"), []byte(conf), 0o600); err != nil {
		return err
	}
	if err := os.Chmod(b.work, 0o700); err != nil { // the apt configuration can contain passwords
		return err
	}
	_, err = b.run(ctx, append([]string{
		"mmdebstrap", "--mode=root", "--variant=essential", "--aptopt=apt.conf", `--aptopt=APT::Sandbox::User "root"`,
		"--include=" + strings.Join(slices.Concat(basePackages, b.image.Packages), ","),
		"--dpkgopt=force-unsafe-io", "--dpkgopt=path-exclude=/usr/share/locale/*",
		"--setup-hook=" + mergeUsr, "--customize-hook=" + downloadKernel, b.image.Release, b.root(""),
	}, sources...)...)
	if err != nil {
		return err
	}
	return b.remove("etc/apt", "etc/dpkg/dpkg.cfg.d/99mmdebstrap", "etc/hostname", "etc/resolv.conf", "var/lib/dbus/machine-id",
		"etc/systemd/system/*.wants", "etc/rc?.d/S*")
}

// remove deletes the files of the guest's root that match the patterns.
func (b *builder) remove(patterns ...string) error {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(b.root(pattern))
		if err != nil {
			return err
		}
		for _, path := range paths {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeFileSystems makes /var a separate file system. Otherwise the frequent syncs of the cluster's log
// would commit all other changes too, and hide a missing sync.
func (b *builder) writeFileSystems(ctx context.Context) error {
	if err := b.enableSELinux(ctx); err != nil {
		return err
	}
	if _, err := b.run(ctx, MakeFileSystem(b.root("var"), b.output(Var), "2G")...); err != nil {
		return err
	}
	if err := b.remove("var/*"); err != nil {
		return err
	}
	if _, err := b.run(ctx, MakeFileSystem(b.root(""), b.output(Root), "4G")...); err != nil {
		return err
	}
	return os.Rename(b.root("usr/lib/modules/"+b.version), b.output(Modules))
}

// MakeFileSystem returns the command that writes the contents of dir to a sparse ext4 image.
func MakeFileSystem(dir, file, size string) []string {
	return []string{"mkfs.ext4", "-q", "-F", "-b", "4096", "-E", "lazy_itable_init=0", "-d", dir, file, size}
}

// run runs a command in the temporary directory and returns its output. The command is process 1 of a new
// PID namespace, so the kernel removes all its children and mounts when it is killed.
func (b *builder) run(ctx context.Context, argv ...string) (string, error) {
	runtime.LockOSThread() // Pdeathsig is sent when the starting thread exits
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `umask 022 && mount -t proc proc /proc && exec "$@"`, "sh"}, argv...)...)
	cmd.Dir = b.work
	cmd.Env = append(cmd.Environ(), "LC_ALL=C")
	cmd.SysProcAttr = &unix.SysProcAttr{Cloneflags: unix.CLONE_NEWPID, Unshareflags: unix.CLONE_NEWNS, Pdeathsig: unix.SIGKILL, Setsid: true}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", argv[0], err, errorLines(string(out)))
	}
	return string(out), nil
}

// errorLines returns the part of a command's output that explains its failure: apt's first error
// with the lines before it, or else the last lines.
func errorLines(output string) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "E: ") }); i >= 0 {
		lines = lines[:i+1]
	}
	return "  " + strings.Join(lines[max(0, len(lines)-5):], "\n  ")
}
