package hosts

import (
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// machineRights are capabilities that act on the whole machine, from any namespace: its
// clock, its kernel modules, its kernel's log. Nothing that runs in a host has them,
// however it came there: the hosts are started from the keeper's thread, [Inside] enters
// with another one, and [Lab.Command] starts a process. Each gives them up first.
var machineRights = map[uintptr]string{unix.CAP_SYS_TIME: "sys_time", unix.CAP_SYS_MODULE: "sys_module", unix.CAP_SYSLOG: "syslog"}

// giveUpMachineRights takes the capabilities from whatever the calling thread starts. The
// thread itself keeps them.
func giveUpMachineRights() error {
	for right, name := range machineRights {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, right, 0, 0, 0); err != nil {
			return fmt.Errorf("give up the right %s: %w", name, err)
		}
	}
	return nil
}

// withoutMachineRights tells setpriv(1) the same.
func withoutMachineRights() string {
	var list []string
	for _, name := range machineRights {
		list = append(list, "-"+name)
	}
	return strings.Join(list, ",")
}
