package mariadb

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// A server that is started by hand on the primary's data does not write the cluster's binary log, so its
// changes reach no replica and vanish at the next switchover. The agent cannot tell what was written,
// only that such a server ran. It then leaves a file beside the data, and reports the instance as
// degraded until an operator removes it.

func stoppedFile(s settings) string  { return s.data + ".holdfast-stopped" }
func unloggedFile(s settings) string { return s.data + ".holdfast-unlogged" }

// lastWritten changes when a server writes to the data: it is the time of InnoDB's and Aria's logs.
func lastWritten(s settings) (stamp string) {
	for _, name := range []string{"ib_logfile0", "aria_log_control"} {
		if info, err := os.Stat(filepath.Join(s.data, name)); err == nil {
			stamp += fmt.Sprintln(name, info.ModTime().UnixNano())
		}
	}
	return stamp
}

// noteStopped records the state in which this agent's server left the data.
func noteStopped(s settings) error {
	return durable.WriteFile(stoppedFile(s), []byte(lastWritten(s)), 0o600)
}

func markUnlogged(s settings) error { return durable.WriteFile(unloggedFile(s), nil, 0o600) }

// checkStopped marks the last primary's data if it has changed since [noteStopped].
func checkStopped(s settings, wasPrimary bool) error {
	if then, _ := os.ReadFile(stoppedFile(s)); len(then) > 0 && wasPrimary && string(then) != lastWritten(s) {
		if err := markUnlogged(s); err != nil {
			return err
		}
	}
	return replicated.RemoveIfThere(stoppedFile(s))
}

// unlogged is the warning about marked data, or "".
func unlogged(s settings) string {
	if _, err := os.Stat(unloggedFile(s)); err != nil {
		return ""
	}
	return fmt.Sprintf("a server was started on this data outside the cluster, without replication. If it changed data, recopy the other nodes. To clear this warning, remove %s", unloggedFile(s))
}
