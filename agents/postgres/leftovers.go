package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// A backend that is busy notices the death of the postmaster only when it waits next, and may commit until then.
// The archiver's program never does. A copy or a rewind outlives the daemon that began it.

// leftoverGrace is how long they have after SIGQUIT. The logger ignores that, and needs a moment for their last lines.
const leftoverGrace = 200 * time.Millisecond

// writer is the server's user, for the programs that write to the data.
func (s *settings) writer() (owner, error) {
	o, err := ownerOf(s.user)
	o.Mark = replicated.MarkOf(s.data)
	return o, err
}

// family is all processes of a data folder. Those of a server that was started by hand or by an earlier release have no
// mark, but a postmaster's child has a title and works in the folder.
func family(data string) proc.Family {
	real, _ := filepath.EvalSymlinks(data) // no process works in a folder that does not exist
	return proc.Family{Mark: replicated.MarkOf(data), Also: func(p proc.Stat) bool {
		args := proc.Arguments(p.PID)
		if len(args) == 0 {
			return false
		}
		if strings.HasPrefix(args[0], "postgres: ") {
			at, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.PID))
			return err == nil && strings.TrimSuffix(at, " (deleted)") == real && proc.SameNamespace(p.PID)
		}
		return (slices.Contains(args, "--pgdata="+data) || slices.Contains(args, "--target-pgdata="+data)) && proc.SameNamespace(p.PID)
	}}
}

// endLeftovers ends the processes of a data folder that has no postmaster.
func endLeftovers(ctx context.Context, data string) error {
	if err := family(data).End(ctx, syscall.SIGQUIT, leftoverGrace); err != nil {
		return fmt.Errorf("no server is running in %s, but its %w", data, err)
	}
	return nil
}
