package filesystem

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A package often leaves data of its own below the mount point, and somebody starts its server there. After
// a mount, each file that this server opens by its full name is the shared disk's: PostgreSQL then writes its
// control file over that of the real database.
//
// Invariant: nothing is mounted over a directory in which a process writes. A reader, or a shell
// that is merely there, holds up no failover.

// WriterBelow is an error if nothing is mounted on a directory, and a process works on the files that a mount would cover.
func WriterBelow(directory string) error {
	t, err := readTable()
	if err != nil {
		return err
	}
	return t.writerBelow(directory)
}

func (t table) writerBelow(directory string) error {
	dir := t.place(filepath.Clean(directory))
	if t.top(dir) != nil {
		return nil
	}
	here, ok := look(dir)
	if !ok || here.Mode&unix.S_IFMT != unix.S_IFDIR || isEmpty(dir) {
		return nil
	}
	below := func(link string) bool { // in a container the same name is another file
		name := target(link)
		if !strings.HasPrefix(name+"/", dir+"/") {
			return false
		}
		theirs, open := look(link)
		ours, there := look(name)
		return open && there && ours.Mnt_id == here.Mnt_id && theirs.Ino == ours.Ino && sameDevice(theirs, ours)
	}
	for _, pid := range processes() {
		if how := writes(pid, below); how != "" {
			return fmt.Errorf("%s is using local files in %s, which the mount would hide: stop that process first", holder{pid: pid, name: processName(pid), how: how}, dir)
		}
	}
	return nil
}

// writes says how a process writes to one of some files, or is "". An idle server may have none open,
// and is then known by its pid file.
func writes(pid int, among func(link string) bool) string {
	if cwd := procFile(pid, "cwd"); among(cwd) {
		files, _ := filepath.Glob(cwd + "/*.pid") // the pattern is well-formed
		for _, file := range files {
			if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > 4096 {
				continue
			}
			if text, _ := os.ReadFile(file); strings.HasPrefix(string(text)+"\n", strconv.Itoa(pid)+"\n") {
				return "pid file " + filepath.Join(target(cwd), filepath.Base(file))
			}
		}
	}
	open, _ := os.ReadDir(procFile(pid, "fd")) // it may have ended
	for _, fd := range open {
		if link := procFile(pid, "fd/"+fd.Name()); among(link) {
			if info, err := os.Lstat(link); err == nil && info.Mode()&0o200 != 0 { // the link's mode is that of the descriptor
				return "open file " + target(link)
			}
		}
	}
	return ""
}

func sameDevice(a, b unix.Statx_t) bool {
	return a.Dev_major == b.Dev_major && a.Dev_minor == b.Dev_minor
}

func isEmpty(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = f.Readdirnames(1)
	return err == io.EOF
}
