package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// apply gives the settings to a child that leads a new process group. Errors are ignored: the child
// may have ended already, and none is a reason to fail a start.
func (s Settings) apply(pid int, user *syscall.Credential) {
	if !s.Urgent {
		s.applyPriority(pid)
	}
	var refused []string
	for name, limit := range s.limits {
		refused = append(refused, setLimit(pid, name, resources[name], limit)...)
	}
	if s.Mark != (Mark{}) {
		refused = append(refused, setLimit(pid, "LOCKS", unix.RLIMIT_LOCKS, s.Mark.limit())...)
	}
	// Without CAP_SYS_RESOURCE, as in a container, only its own user may change the limits of a process (prlimit(2)).
	if len(refused) > 0 && user != nil {
		helper := exec.Command("prlimit", append(refused, "--pid="+strconv.Itoa(pid))...)
		helper.Env, helper.SysProcAttr = []string{}, &syscall.SysProcAttr{Credential: user}
		_ = helper.Run()
	}
}

// applyPriority leaves a handicap that the administrator has given to the daemon, unless the settings have a value of their own.
func (s Settings) applyPriority(pid int) {
	path := fmt.Sprintf("/proc/%d/oom_score_adj", pid)
	if score, _ := os.ReadFile(path); s.oom != 0 || strings.HasPrefix(string(score), "-") {
		_ = os.WriteFile(path, []byte(strconv.Itoa(s.oom)), 0)
	}
	// The system call returns 20 minus the nice value.
	if raw, _ := unix.Getpriority(unix.PRIO_PGRP, pid); s.nice != 0 || raw > 20 {
		_ = unix.Setpriority(unix.PRIO_PGRP, pid, s.nice)
	}
}

// setLimit sets a limit, or the closest one that is allowed. If that is refused too, it returns the option for prlimit(1).
func setLimit(pid int, name string, resource int, limit unix.Rlimit) (refused []string) {
	var own unix.Rlimit
	if !errors.Is(unix.Prlimit(pid, resource, &limit, nil), unix.EPERM) || unix.Getrlimit(resource, &own) != nil {
		return nil
	}
	limit = unix.Rlimit{Cur: min(limit.Cur, own.Max), Max: min(limit.Max, own.Max)}
	if !errors.Is(unix.Prlimit(pid, resource, &limit, nil), unix.EPERM) {
		return nil
	}
	return []string{fmt.Sprintf("--%s=%d:%d", strings.ToLower(name), limit.Cur, limit.Max)}
}
