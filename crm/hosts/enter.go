package hosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/thread"
)

// Init is the host's process 1 as this machine numbers it, 0 while it is off.
func (l *Lab) Init(name string) int {
	h, err := l.host(name)
	if err != nil {
		return 0
	}
	if life := h.current(); life != nil {
		return life.init
	}
	return 0
}

// Runs says whether the process runs that a host has as its process 1.
func Runs(init int) bool { return alive(init) }

// ErrOff says that a host's process 1 has ended.
var ErrOff = errors.New("the host is off")

// Inside calls f on a thread that is inside a host: files that f opens are the
// host's, and processes that it starts run there. The host is named by its
// process 1, see [Lab.Init], so that any process of root can enter it. f must not
// leave work to other goroutines that has to be done inside.
func Inside(init int, f func() error) error {
	answer := make(chan error, 1)
	thread.Go(func() {
		if err := enter(init); err != nil {
			answer <- err
			return
		}
		answer <- f()
	})
	return <-answer
}

// spaces are the namespaces of a host. That of process numbers holds for what the
// thread starts, not for the thread.
const spaces = unix.CLONE_NEWNS | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWNET | unix.CLONE_NEWPID | unix.CLONE_NEWCGROUP

// enter moves the calling thread into a host.
func enter(init int) error {
	process, err := unix.PidfdOpen(init, 0)
	if errors.Is(err, unix.ESRCH) || errors.Is(err, unix.EINVAL) {
		return ErrOff
	} else if err != nil {
		return fmt.Errorf("enter the host: %w", err)
	}
	defer unix.Close(process)
	// A plain host's root is not that of its mount namespace.
	root, err := unix.Open(fmt.Sprintf("/proc/%d/root", init), unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if errors.Is(err, os.ErrNotExist) {
		return ErrOff
	} else if err != nil {
		return fmt.Errorf("enter the host: %w", err)
	}
	defer unix.Close(root)
	if err := unix.Unshare(unix.CLONE_FS); err != nil { // a root folder for this thread alone
		return fmt.Errorf("enter the host: %w", err)
	}
	// All at once, and refused if that process has ended meanwhile.
	if err := unix.Setns(process, spaces); errors.Is(err, unix.ESRCH) {
		return ErrOff
	} else if err != nil {
		return fmt.Errorf("enter the host: %w", err)
	}
	if err := errors.Join(unix.Fchdir(root), unix.Chroot("."), unix.Chdir("/"), giveUpMachineRights()); err != nil {
		return fmt.Errorf("enter the host: %w", err)
	}
	return nil
}

// machineFiles are parts of /proc that act on the whole machine, from any namespace. A node
// that resets itself writes to the first one; where it can not, it calls reboot(2), which
// ends only its host.
var machineFiles = []string{"/proc/sysrq-trigger", "/proc/mtrr", "/proc/acpi", "/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys"}

// lockMachineFiles makes them read-only where it is called, but for the settings of
// the network, which are the host's own. systemd-nspawn does a part of that.
func lockMachineFiles() error {
	for _, path := range machineFiles {
		if err := remount(path, unix.MS_RDONLY); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("make %s read-only: %w", path, err)
		}
	}
	if err := remount("/proc/sys/net", 0); err != nil {
		return fmt.Errorf("cannot make the host's network settings writable: %w", err)
	}
	return nil
}

// remount covers a part of /proc by itself, writable or not.
func remount(path string, readOnly uintptr) error {
	var now unix.Statfs_t
	if err := unix.Statfs(path, &now); err != nil {
		return err
	}
	if readOnly != 0 && now.Flags&unix.ST_RDONLY != 0 {
		return nil
	}
	if err := unix.Mount(path, path, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	return unix.Mount("", path, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC|readOnly, "")
}

// Command prepares a command inside a host: in all its namespaces, with its
// disk as root, a plain environment, and HOME=/root.
func (l *Lab) Command(ctx context.Context, name string, argv ...string) (*exec.Cmd, error) {
	h, err := l.host(name)
	if err != nil {
		return nil, err
	}
	life := h.current()
	if life == nil {
		return nil, fmt.Errorf("%s is off", name)
	}
	args := append([]string{
		"--bounding-set=" + withoutMachineRights(), "--", "nsenter",
		"--target=" + strconv.Itoa(life.init), "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root", "--wd", "--",
	}, argv...)
	cmd := exec.CommandContext(ctx, "setpriv", args...)
	cmd.Env = []string{"PATH=" + searchPath, "HOME=/root", "LANG=C.UTF-8", "TERM=dumb"}
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return unix.Kill(-cmd.Process.Pid, unix.SIGKILL) }
	return cmd, nil
}

// Path is how a file of a host that is on is reached from outside, sockets and
// /run included. It holds until the host is killed.
func (l *Lab) Path(name, path string) string {
	pid := 0
	if h, err := l.host(name); err == nil {
		if life := h.current(); life != nil {
			pid = life.init
		}
	}
	return fmt.Sprintf("/proc/%d/root%s", pid, path) // of a host that is off: a path that does not exist
}

// Exec runs a command inside a host and returns what it printed, on both
// streams; the error has it too.
func (l *Lab) Exec(ctx context.Context, name string, argv ...string) (string, error) {
	cmd, err := l.Command(ctx, name, argv...)
	if err != nil {
		return "", err
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %s: %w: %s", name, strings.Join(argv, " "), err, strings.TrimSpace(string(out)))
	}
	return string(out), err
}
