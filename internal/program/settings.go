package program

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Settings are what a program gets in place of what it would inherit (systemd.exec(5)).
//
// The daemon's unit raises its priority, exempts it from the out-of-memory killer and lets it lock any
// amount of memory. A service that kept this would compete with the heartbeats, and when it leaks
// memory the kernel would kill everything else instead.
type Settings struct {
	Mark   Mark // by which the program and its descendants are found again; may be zero
	Urgent bool // it keeps the daemon's nice value and OOM score

	limits      map[string]unix.Rlimit // by the keys of resources
	umask       string                 // octal
	nice, oom   int
	locksMemory bool // it has CAP_IPC_LOCK
}

// resources are the limits, by their names in a unit. RLIMIT_LOCKS is missing, because it holds the [Mark].
var resources = map[string]int{
	"AS": unix.RLIMIT_AS, "CORE": unix.RLIMIT_CORE, "CPU": unix.RLIMIT_CPU, "DATA": unix.RLIMIT_DATA, "FSIZE": unix.RLIMIT_FSIZE,
	"MEMLOCK": unix.RLIMIT_MEMLOCK, "MSGQUEUE": unix.RLIMIT_MSGQUEUE, "NICE": unix.RLIMIT_NICE, "NOFILE": unix.RLIMIT_NOFILE,
	"NPROC": unix.RLIMIT_NPROC, "RSS": unix.RLIMIT_RSS, "RTPRIO": unix.RLIMIT_RTPRIO, "RTTIME": unix.RLIMIT_RTTIME,
	"SIGPENDING": unix.RLIMIT_SIGPENDING, "STACK": unix.RLIMIT_STACK,
}

// usual are the defaults of systemd on Debian, for a machine whose systemd can not be asked.
const usual = "LimitCORE=infinity LimitCORESoft=0 LimitMEMLOCK=8388608 LimitMEMLOCKSoft=8388608 UMask=0022"

var defaults = sync.OnceValue(func() Settings {
	s := Settings{}.with(usual).with(strings.ReplaceAll(show("Default"), "Default", ""))
	delete(s.limits, "NOFILE")
	return s
})

// Ordinary are the settings of a service whose unit has none: this machine's DefaultLimit…= (systemd-system.conf(5)).
// systemd is asked once. Only the limit of open files is that of the daemon's unit: services that run
// today may need more than systemd's 1,024.
func Ordinary() Settings { return defaults() }

// Unit is the systemd service by which a package would run a program.
type Unit struct {
	Names    []string // the first that is installed and not masked counts
	Packaged string   // what stands in for it, in the words of "systemctl show"
}

// Settings are those of the unit, with the administrator's drop-ins.
func (u Unit) Settings() Settings {
	for _, name := range u.Names {
		if text := show("", name); slices.Contains(strings.Fields(text), "LoadState=loaded") {
			s := Ordinary().with(text)
			// For a unit without Nice=, systemd shows its own. The system call returns 20 minus that.
			if raw, _ := unix.Getpriority(unix.PRIO_PROCESS, 1); s.nice == 20-raw {
				s.nice = 0
			}
			return s
		}
	}
	return Ordinary().with(u.Packaged)
}

// Restarts reports whether systemd starts a unit again after an exit or a reboot.
func Restarts(unit string) bool {
	if !strings.HasSuffix(unit, ".service") {
		return false
	}
	properties := strings.Fields(showProperties([]string{"Restart", "UnitFileState"}, unit))
	return !slices.Contains(properties, "Restart=no") || slices.Contains(properties, "UnitFileState=enabled")
}

// showLimit is how long a start waits for systemd's answer.
const showLimit = 2 * time.Second

// show asks for the properties of a unit, or without one for those of the manager. It is "" without an answer.
func show(prefix string, unit ...string) string {
	names := []string{"LoadState", "UMask", "Nice", "OOMScoreAdjust", "AmbientCapabilities"}
	for name := range resources {
		names = append(names, prefix+"Limit"+name, prefix+"Limit"+name+"Soft")
	}
	return showProperties(names, unit...)
}

func showProperties(names []string, unit ...string) string {
	if _, err := os.Stat("/run/systemd/system"); err != nil { // sd_booted(3)
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), showLimit)
	defer cancel()
	out, err := exec.CommandContext(ctx, "systemctl", append([]string{"show", "--property=" + strings.Join(names, ","), "--"}, unit...)...).Output()
	if err != nil {
		return ""
	}
	return string(out)
}

// with lays properties over the settings.
func (s Settings) with(properties string) Settings {
	values := map[string]string{}
	for word := range strings.FieldsSeq(strings.ReplaceAll(properties, "infinity", strconv.FormatUint(unix.RLIM_INFINITY, 10))) {
		name, value, _ := strings.Cut(word, "=")
		values[name] = value
	}
	limits := map[string]unix.Rlimit{}
	maps.Copy(limits, s.limits)
	for name := range resources {
		soft, err1 := strconv.ParseUint(values["Limit"+name+"Soft"], 10, 64)
		hard, err2 := strconv.ParseUint(values["Limit"+name], 10, 64)
		if err1 == nil && err2 == nil {
			limits[name] = unix.Rlimit{Cur: soft, Max: hard}
		}
	}
	if _, err := strconv.ParseUint(values["UMask"], 8, 9); err == nil {
		s.umask = values["UMask"]
	}
	s.limits, s.locksMemory = limits, strings.Contains(properties, "cap_ipc_lock")
	s.nice, _ = strconv.Atoi(values["Nice"]) // 0 if there is none
	s.oom, _ = strconv.Atoi(values["OOMScoreAdjust"])
	return s
}
