// Package machineid detects that a node's state directory has been copied or moved to another machine.
//
// The directory holds a boot counter, and the cluster treats a higher count as proof that the node has
// rebooted and its old resources have stopped. That is false for a copy: the original machine may still be
// running, and the fence device still controls the original. A copy must therefore send no packets until an
// operator has accepted the new machine.
package machineid

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Variable is the environment variable that replaces this machine's identity.
const Variable = "HOLDFAST_MACHINE_ID"

// Current returns the identity of this machine, or "" if it has none that survives a reboot.
func Current() string {
	if id := strings.TrimSpace(os.Getenv(Variable)); id != "" {
		return id
	}
	sources := []string{"/sys/class/dmi/id/product_uuid", "/sys/firmware/devicetree/base/serial-number", "/etc/machine-id"}
	if _, err := os.Stat("/run/systemd/container"); err == nil { // containers share their hardware
		sources = sources[2:]
	}
	for _, path := range sources {
		var fs unix.Statfs_t
		text, _ := os.ReadFile(path)
		if id := strings.Trim(string(text), "\x00\n "); id != "" && unix.Statfs(path, &fs) == nil && fs.Type != unix.TMPFS_MAGIC {
			return id
		}
	}
	return ""
}

// Check refuses a machine other than the one that is recorded in a file. recorded is "" if there is no record yet.
func Check(recorded, current, file string) error {
	if recorded = strings.TrimSpace(recorded); recorded == "" || strings.EqualFold(recorded, current) {
		return nil
	}
	return fmt.Errorf("this node's state was copied from another machine: make sure that the original stays off and that fencing targets this machine, then remove %s", file)
}
