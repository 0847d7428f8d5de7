package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/machineid"
	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// checkMachine refuses a state directory that was copied from another machine. The first start records the machine.
func checkMachine(dir string) error {
	file, current := filepath.Join(dir, "machine"), machineid.Current()
	recorded, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(recorded) == 0 && current != "" {
		return reserve.In(dir).WriteFile(file, []byte(current+"\n"))
	}
	return machineid.Check(string(recorded), current, file)
}

// failedStartPause delays the exit of a daemon whose start fails for the same reason again. The unit restarts it at once.
const failedStartPause = 2 * time.Second

// noteStart leaves the reason for a failed start where clients look if nobody answers, or removes it.
func noteStart(ctx context.Context, cfg Config, failure error) {
	file := apitypes.StartFailureFile(cfg.SocketPath())
	if failure == nil {
		_ = os.Remove(file)
		return
	}
	if before, _ := os.ReadFile(file); string(before) != failure.Error() {
		_ = os.WriteFile(file, []byte(failure.Error()), 0o600) // the log has it too
		return
	}
	_ = sleep.For(ctx, failedStartPause)
}
