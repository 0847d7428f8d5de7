package postgres

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A server that was started with pg_ctlcluster or systemctl is the main process of a unit. When it ends,
// systemd still runs the unit's ExecStop (systemd.service(5)), which shuts down whichever server
// has the data folder by then. So a stop is complete only when that unit has come to rest.

// unitTimeout is how long a stop waits for such a unit.
const unitTimeout = 15 * time.Second

// foreignUnit is the unit of a server that the cluster did not start, or "".
func foreignUnit(pid int) string {
	if unit := proc.Unit(pid); unit != proc.Unit(os.Getpid()) {
		return unit
	}
	return ""
}

// awaitUnit waits until a unit has dealt with the end of a server. The server has ended either way,
// so nothing here makes a stop fail.
func awaitUnit(ctx context.Context, unit string, pid int, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		out, err := exec.CommandContext(ctx, "systemctl", "show", "--property=ActiveState,MainPID", "--", unit).Output()
		if err != nil || atRest(string(out), pid) || sleep.For(ctx, 20*time.Millisecond) != nil {
			return
		}
	}
}

// atRest says whether a unit with these properties has noticed the end of a process and is not stopping.
func atRest(properties string, pid int) bool {
	lines := strings.Fields(properties)
	return !slices.Contains(lines, "ActiveState=deactivating") && !slices.Contains(lines, "MainPID="+strconv.Itoa(pid))
}
