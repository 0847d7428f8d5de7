package program

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// MakeOrdinary takes the daemon's advantages from a child that was just started as the leader of
// a new process group.
//
// The daemon's unit raises its priority and exempts it from the out-of-memory killer, and children
// inherit both (setpriority(2), proc_pid_oom_score_adj(5)). A service that kept them would compete
// with the heartbeats, and when it leaks memory the kernel would kill everything else instead.
//
// Errors are ignored: the child may have ended already, and none is a reason to fail a start.
func MakeOrdinary(pid int) {
	path := fmt.Sprintf("/proc/%d/oom_score_adj", pid)
	if score, err := os.ReadFile(path); err == nil && strings.HasPrefix(string(score), "-") {
		_ = os.WriteFile(path, []byte("0"), 0)
	}
	// The system call returns 20 minus the nice value.
	if raw, err := unix.Getpriority(unix.PRIO_PGRP, pid); err == nil && raw > 20 {
		_ = unix.Setpriority(unix.PRIO_PGRP, pid, 0)
	}
}
