package delivery

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

// stagedView creates a mount namespace in which staged files appear at their final paths. staged maps those paths
// to the temporary ones. enter is a command prefix that runs a program in the namespace until leave is called.
//
// If the daemon cannot create the namespace, as without root, enter is nil. Checks then see the installed files.
func stagedView(staged map[string]string, grafts ...graft) (enter []string, leave func()) {
	ready, left := make(chan []string), make(chan struct{})
	thread.Go(func() {
		nsenter, err := exec.LookPath("nsenter")
		if err != nil || unix.Unshare(unix.CLONE_NEWNS) != nil || unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "") != nil || mountStaged(staged, grafts) != nil {
			ready <- nil
			return
		}
		ready <- []string{nsenter, fmt.Sprintf("--mount=/proc/%d/task/%d/ns/mnt", os.Getpid(), unix.Gettid()), "--"}
		<-left
	})
	return <-ready, func() { close(left) }
}

// graft makes an unmanaged entry of a directory appear in the staged copy of that directory.
type graft struct{ source, target string }

func mountStaged(staged map[string]string, grafts []graft) error {
	for _, g := range grafts {
		if err := bind(g.source, g.target); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	additions := map[string]map[string]string{} // by nearest existing directory: relative path to staged name
	for path, temporary := range staged {
		err := unix.Mount(temporary, path, "", unix.MS_BIND|unix.MS_REC, "")
		if err == nil {
			continue
		} else if !errors.Is(err, unix.ENOENT) {
			return err
		}
		existing := path
		for ; errors.Is(err, fs.ErrNotExist); _, err = os.Stat(existing) {
			existing = filepath.Dir(existing)
		}
		dir, err := filepath.EvalSymlinks(existing)
		if err != nil {
			return err
		}
		if additions[dir] == nil {
			additions[dir] = map[string]string{}
		}
		if additions[dir][strings.TrimPrefix(path, existing)], err = filepath.Rel(dir, temporary); err != nil {
			return err
		}
	}
	for _, dir := range slices.Backward(mapkeys.Sorted(additions)) { // subdirectories first
		if err := extend(dir, additions[dir]); err != nil {
			return err
		}
	}
	return nil
}

// extend covers a directory with a tmpfs that has the same entries, and some of them under additional names.
func extend(dir string, names map[string]string) error {
	original, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer original.Close()
	entries, err := original.Readdirnames(0)
	if err != nil {
		return err
	}
	for _, name := range entries {
		names[name] = name
	}
	var st unix.Stat_t
	if err := cmp.Or(unix.Stat(dir, &st), unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=0700")); err != nil {
		return err
	}
	if dir == "/" { // the thread's root is still the covered directory, but ".." follows the mount
		dir = "/.."
	}
	for name, source := range names {
		if err := bind(fmt.Sprintf("/proc/self/fd/%d/%s", original.Fd(), source), dir+"/"+name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return cmp.Or(unix.Chown(dir, int(st.Uid), int(st.Gid)), unix.Chmod(dir, st.Mode&0o7777))
}

// bind makes a directory entry appear at a new path.
func bind(source, target string) error {
	if link, err := os.Readlink(source); err == nil {
		return os.Symlink(link, target)
	}
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if parent, _ := filepath.Split(target); info.IsDir() {
		err = os.MkdirAll(target, 0o755)
	} else {
		err = cmp.Or(os.MkdirAll(parent, 0o755), unix.Mknod(target, unix.S_IFREG, 0))
	}
	if err != nil {
		return err
	}
	return unix.Mount(source, target, "", unix.MS_BIND|unix.MS_REC, "")
}
