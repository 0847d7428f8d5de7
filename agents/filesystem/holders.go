package filesystem

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// holder is a process that keeps a mount busy.
type holder struct {
	pid    int
	name   string
	how    string // "current directory", "open file /srv/x", "maps /srv/lib.so"
	spared string // why it is not signalled, or ""
}

func (h holder) String() string {
	s := fmt.Sprintf("%s (process %d: %s", h.name, h.pid, h.how)
	if h.spared != "" {
		s += "; not killed: " + h.spared
	}
	return s + ")"
}

// list names holders, not too many of them.
func list(all []holder) string {
	const most = 5
	var text []string
	for i, h := range all {
		if i == most {
			text = append(text, fmt.Sprintf("and %d more", len(all)-most))
			break
		}
		text = append(text, h.String())
	}
	return strings.Join(text, ", ")
}

// search looks for users of some mounts. It goes by the identifiers of the
// mounts: another mount of the same device, or a path that only looks alike,
// is none of our business.
type search struct {
	wanted  func(pid int, st unix.Statx_t) bool // whether a file of a process is on one of the mounts
	sockets map[uint64]string                   // inodes of unix sockets bound below the mounts, and their paths
	fs      map[uint64]bool                     // file systems of the mounts, by number; nil: not known
}

func newSearch(mounts table, dir string) search {
	ids := mounts.ids()
	s := search{
		wanted:  func(_ int, st unix.Statx_t) bool { return ids[st.Mnt_id] },
		sockets: boundSockets(dir), fs: map[uint64]bool{},
	}
	for _, m := range mounts {
		s.fs[numberOf(m)] = true
		if m.FSType == "overlay" { // its files are mapped from the layers below
			s.fs = nil
			break
		}
	}
	return s
}

// holders finds all processes that hold the mounts.
func (s search) holders() []holder {
	spared := sparedProcesses()
	var all []holder
	for _, pid := range processes() {
		if how := s.uses(pid); how != "" {
			all = append(all, holder{pid: pid, name: processName(pid), how: how, spared: spared(pid)})
		}
	}
	return all
}

// uses says how a process holds one of the mounts, or "".
func (s search) uses(pid int) string {
	for _, l := range []struct{ link, how string }{
		{"cwd", "current directory"}, {"root", "root directory"}, {"exe", "program"},
	} {
		path := procFile(pid, l.link)
		if st, ok := look(path); ok && s.wanted(pid, st) {
			return l.how + " " + target(path)
		}
	}
	if how := s.among(pid, "fd", "open file "); how != "" {
		return how
	}
	if !s.maps(pid) {
		return ""
	}
	return s.among(pid, "map_files", "maps ")
}

// maps says whether a process may have mapped a file of the file systems. Some map
// thousands, and to look at each takes long; their list is read in one go.
func (s search) maps(pid int) bool {
	if s.fs == nil {
		return true
	}
	text, err := os.ReadFile(procFile(pid, "maps"))
	if err != nil {
		return false
	}
	for line := range bytes.Lines(text) { // "7f00-7f01 r--p 00000000 fe:00 1234   /lib/x"
		fields := bytes.SplitN(line, []byte(" "), 5)
		if len(fields) < 5 {
			continue
		}
		major, minor, _ := strings.Cut(string(fields[3]), ":")
		a, err1 := strconv.ParseUint(major, 16, 32)
		b, err2 := strconv.ParseUint(minor, 16, 32)
		if err1 == nil && err2 == nil && s.fs[unix.Mkdev(uint32(a), uint32(b))] {
			return true
		}
	}
	return false
}

// among looks through a directory of links.
func (s search) among(pid int, links, how string) string {
	dir := procFile(pid, links)
	f, err := os.Open(dir)
	if err != nil {
		return ""
	}
	defer f.Close()
	names, _ := f.Readdirnames(-1)
	for _, name := range names {
		path := dir + "/" + name
		st, ok := look(path)
		if !ok {
			continue
		}
		if s.wanted(pid, st) {
			return how + target(path)
		}
		if bound := s.sockets[st.Ino]; bound != "" && st.Mode&unix.S_IFMT == unix.S_IFSOCK {
			return "socket " + bound
		}
	}
	return ""
}

// look asks for the mount that a link of /proc leads to, without talking to a
// server or a disk that may be dead.
func look(link string) (unix.Statx_t, bool) {
	var st unix.Statx_t
	flags := unix.AT_STATX_DONT_SYNC | unix.AT_NO_AUTOMOUNT
	err := unix.Statx(unix.AT_FDCWD, link, flags, unix.STATX_MNT_ID|unix.STATX_INO|unix.STATX_TYPE, &st)
	if errors.Is(err, unix.EIO) { // a shut-down XFS refuses even this
		return mountOnly(link)
	}
	return st, err == nil && st.Mask&unix.STATX_MNT_ID != 0
}

// mountOnly fills in only the mount ID. The kernel knows that without calling the file system; see proc_pid_fdinfo(5).
func mountOnly(link string) (st unix.Statx_t, ok bool) {
	fd, err := unix.Open(link, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return st, false
	}
	defer unix.Close(fd)
	info, _ := os.ReadFile("/proc/self/fdinfo/" + strconv.Itoa(fd))
	_, id, _ := strings.Cut(string(info), "mnt_id:")
	_, err = fmt.Sscan(id, &st.Mnt_id)
	return st, err == nil
}

func target(link string) string {
	path, err := os.Readlink(link)
	if err != nil {
		return "?"
	}
	return path
}

// boundSockets are the unix sockets whose names are below a directory: they
// hold it although their descriptors do not show it.
func boundSockets(dir string) map[uint64]string {
	f, err := os.Open("/proc/net/unix")
	if err != nil {
		return nil
	}
	defer f.Close()
	found := map[uint64]string{}
	for s := bufio.NewScanner(f); s.Scan(); {
		fields := strings.Fields(s.Text())
		if len(fields) < 8 || !strings.HasPrefix(fields[7], dir+"/") {
			continue
		}
		if inode, err := strconv.ParseUint(fields[6], 10, 64); err == nil {
			found[inode] = fields[7]
		}
	}
	return found
}

// sparedProcesses says which processes are never signalled, and why.
func sparedProcesses() func(pid int) string {
	why := map[int]string{}
	for pid := os.Getppid(); pid > 1; {
		why[pid] = "it started this daemon"
		stat, err := proc.Read(pid)
		if err != nil {
			break
		}
		pid = stat.Parent
	}
	why[1] = "it is the init process"
	why[os.Getpid()] = "it is this daemon itself"
	ours := unix.Getpgrp()
	return func(pid int) string {
		if text := why[pid]; text != "" {
			return text
		}
		if stat, err := proc.Read(pid); err == nil && stat.Group == ours {
			return "it belongs to this daemon"
		}
		return ""
	}
}

// signal sends a signal to a holder, if it still is one: the pidfd makes sure
// that it is the same process that is looked at and signalled.
func (s search) signal(h holder, sig unix.Signal) bool {
	fd, err := unix.PidfdOpen(h.pid, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	return s.uses(h.pid) != "" && unix.PidfdSendSignal(fd, sig, nil, 0) == nil
}

// processes are the ids of all processes, in order.
func processes() []int {
	pids, _ := proc.IDs() // without /proc there are none
	return pids
}

func procFile(pid int, what string) string { return "/proc/" + strconv.Itoa(pid) + "/" + what }

func processName(pid int) string {
	comm, err := os.ReadFile(procFile(pid, "comm"))
	if err != nil {
		return "a process"
	}
	return strings.TrimSpace(string(comm))
}
