package proc

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Stat is what the kernel says of a process (/proc/PID/stat).
type Stat struct {
	PID     int
	State   byte // R, S, D, T, Z …
	Parent  int
	Group   int    // process group
	Session int    // the pid of the session's leader
	Born    uint64 // clock ticks after boot: with the pid, unique until reboot

	otherThreads bool // it has more than the first
	ofKernel     bool
}

// kernelThread is PF_KTHREAD among the flags of a process.
const kernelThread = 0x00200000

// Dead says whether the process has ended, whether reaped or not. The state is that of its first thread,
// and the others keep its files and locks until they have ended too.
func (s Stat) Dead() bool {
	return (s.State == 'Z' || s.State == 'X' || s.State == 'x') && !s.otherThreads
}

// Lives says whether this very process has still not ended.
func (s Stat) Lives() bool {
	now, err := Read(s.PID)
	return err == nil && now.Born == s.Born && !now.Dead()
}

// Now is the time in the clock ticks of [Stat.Born], of which Linux shows 100 a second.
func Now() uint64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // every kernel since 2.6.39 has it
	return uint64(t.Nano() / 1e7)
}

// Read asks the kernel; errors.Is(err, fs.ErrNotExist) if there is no such process.
func Read(pid int) (Stat, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		if errors.Is(err, syscall.ESRCH) { // it ended during the read
			err = fs.ErrNotExist
		}
		return Stat{}, err
	}
	return parse(text)
}

// parse reads the line. The name, in parentheses, may hold anything,
// parentheses and blanks included; what counts comes after the last one.
func parse(text []byte) (Stat, error) {
	broken := fmt.Errorf("cannot parse a process entry in /proc: %q", text)
	head, rest, ok := bytes.Cut(text, []byte(" ("))
	end := bytes.LastIndex(rest, []byte(") "))
	if !ok || end < 0 {
		return Stat{}, broken
	}
	fields := bytes.Fields(rest[end+2:]) // from field 3 of proc_pid_stat(5) on
	if len(fields) < 20 || len(fields[0]) != 1 {
		return Stat{}, broken
	}
	pid, err1 := strconv.Atoi(string(head))
	parent, err2 := strconv.Atoi(string(fields[1]))
	group, err3 := strconv.Atoi(string(fields[2]))
	session, err4 := strconv.Atoi(string(fields[3]))
	born, err5 := strconv.ParseUint(string(fields[19]), 10, 64)
	threads, err6 := strconv.Atoi(string(fields[17]))
	flags, err7 := strconv.ParseUint(string(fields[6]), 10, 64)
	if errors.Join(err1, err2, err3, err4, err5, err6, err7) != nil {
		return Stat{}, broken
	}
	return Stat{PID: pid, State: fields[0][0], Parent: parent, Group: group, Session: session, Born: born, otherThreads: threads > 1, ofKernel: flags&kernelThread != 0}, nil
}

// All lists the living processes. Those that vanish meanwhile are left out.
func All() ([]Stat, error) {
	pids, err := IDs()
	var all []Stat
	for _, pid := range pids {
		if s, err := Read(pid); err == nil && !s.Dead() {
			all = append(all, s)
		}
	}
	return all, err
}

// IDs lists all processes, in ascending order.
func IDs() (pids []int, err error) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}
	defer proc.Close()
	names, err := proc.Readdirnames(-1)
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids, err
}

// Variable gives the value of a variable in a process's environment as it was at
// exec; false if it is not there or may not be read.
func Variable(pid int, variable string) (string, bool) {
	for entry := range bytes.SplitSeq(readMemory(pid, "environ"), []byte{0}) {
		if value, ok := bytes.CutPrefix(entry, []byte(variable+"=")); ok {
			return string(value), true
		}
	}
	return "", false
}

// Arguments is a process's command line, with the program's name. It is nil for a process that has
// ended, and for a thread of the kernel.
func Arguments(pid int) []string {
	line := readMemory(pid, "cmdline")
	if len(line) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
}

// User is the real user of a process; false if it has ended.
func User(pid int) (int, bool) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "\nUid:\t")
	real, _, _ := strings.Cut(rest, "\t")
	uid, err := strconv.Atoi(real)
	return uid, err == nil
}

// Unit is the systemd service that a process belongs to, or "".
func Unit(pid int) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if err != nil {
		return ""
	}
	return unitIn(string(text))
}

func unitIn(cgroup string) string {
	parts := strings.FieldsFunc(cgroup, func(r rune) bool { return r == '/' || r == '\n' })
	for _, part := range slices.Backward(parts) { // the innermost one: machines may be services, too
		if strings.HasSuffix(part, ".service") {
			return part
		}
	}
	return ""
}

// BootID names this boot of the machine; pids and ticks mean nothing beyond it.
var BootID = sync.OnceValues(func() (string, error) {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id)), err
})

// SameNamespace says whether a process is in our own pid namespace, rather than in a
// container's. It returns false if the namespace cannot be read.
func SameNamespace(pid int) bool {
	theirs, err1 := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid))
	ours, err2 := os.Readlink("/proc/self/ns/pid")
	return err1 == nil && err2 == nil && theirs == ours
}
