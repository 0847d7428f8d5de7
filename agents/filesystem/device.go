package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// held reports whether the kernel has a user for a block device: a file system in any mount namespace, swap, or another
// device. It tries an exclusive open, which the kernel refuses before it asks the driver (bdev_open() in block/bdev.c).
// So a driver's error, as from a disk without a medium or a secondary DRBD, means that the device is free. An earlier
// error is returned, because then nothing is known.
//
// names are where the device may be in /dev.
func held(device uint64, names ...string) (bool, error) {
	number := fmt.Sprintf("%d:%d", unix.Major(device), unix.Minor(device))
	uevent, err := os.ReadFile("/sys/dev/block/" + number + "/uevent")
	if errors.Is(err, unix.ENOENT) {
		return false, nil // the kernel has no such device any more: nobody can write to it
	}
	node, remove, err := nodeOf(device, append(names, namesOf(number, uevent)...))
	if err != nil {
		return false, err
	}
	defer remove()
	fd, err := unix.Open(node, unix.O_RDONLY|unix.O_EXCL|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	switch {
	case err == nil:
		return false, unix.Close(fd)
	case errors.Is(err, unix.EBUSY):
		return true, nil
	}
	for _, early := range []error{unix.EACCES, unix.EPERM, unix.EMFILE, unix.ENFILE, unix.ENOMEM, unix.EINTR, unix.ENOENT} {
		if errors.Is(err, early) {
			return false, fmt.Errorf("cannot open %s: %w", node, err)
		}
	}
	return false, nil
}

// namesOf are the names that udev and the kernel give a device.
func namesOf(number string, uevent []byte) []string {
	names := []string{"/dev/block/" + number}
	for line := range strings.Lines(string(uevent)) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "DEVNAME="); ok {
			names = append(names, filepath.Join("/dev", name))
		}
	}
	return names
}

// nodeOf finds the name that still leads to a block device. Where none does, as in
// a container with a few devices of its own, it makes one for a moment.
func nodeOf(device uint64, names []string) (node string, remove func(), err error) {
	for _, node := range names {
		var st unix.Stat_t
		if unix.Stat(node, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == device {
			return node, func() {}, nil
		}
	}
	node = fmt.Sprintf("/dev/.holdfast-%d-%d", os.Getpid(), device)
	if err := unix.Mknod(node, unix.S_IFBLK|0o600, int(device)); err != nil && !errors.Is(err, unix.EEXIST) {
		return "", nil, fmt.Errorf("the block device %d:%d has no name in /dev: %w", unix.Major(device), unix.Minor(device), err)
	}
	return node, func() { _ = os.Remove(node) }, nil
}

// kernelUsers names what uses a block device, or a file system, without being a
// process: swap, other devices, loop devices on its files.
func kernelUsers(device uint64) []string {
	var users []string
	if swaps, err := os.ReadFile("/proc/swaps"); err == nil {
		for line := range strings.Lines(string(swaps)) {
			var st unix.Stat_t
			name, _, _ := strings.Cut(line, " ")
			if unix.Stat(name, &st) == nil && (st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == device || st.Mode&unix.S_IFMT == unix.S_IFREG && st.Dev == device) {
				users = append(users, "as swap space ("+name+")")
			}
		}
	}
	above, _ := os.ReadDir(fmt.Sprintf("/sys/dev/block/%d:%d/holders", unix.Major(device), unix.Minor(device)))
	for _, h := range above {
		name := h.Name()
		if mapped, err := os.ReadFile("/sys/block/" + name + "/dm/name"); err == nil {
			name = "mapper/" + strings.TrimSpace(string(mapped))
		}
		users = append(users, "by the device /dev/"+name)
	}
	return append(users, loopsOn(device)...)
}

// loopsOn are the loop devices whose file is on a file system.
func loopsOn(fs uint64) []string {
	var users []string
	files, _ := filepath.Glob("/sys/block/loop*/loop/backing_file")
	for _, file := range files {
		loop := "/dev/" + strings.Split(file, "/")[3]
		fd, err := unix.Open(loop, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
		if err != nil {
			continue
		}
		info, err := unix.IoctlLoopGetStatus64(fd)
		unix.Close(fd)
		if err == nil && info.Device == fs {
			path, _ := os.ReadFile(file)
			users = append(users, fmt.Sprintf("by the loop device %s, which is backed by %s", loop, strings.TrimSpace(string(path))))
		}
	}
	return users
}
