package systemd

import (
	"context"
	"os/exec"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// journalWords are the last lines that the processes of a unit wrote in one run of it, as one.
// What systemd itself says of the unit has another field (systemd.journal-fields(7)).
func journalWords(ctx context.Context, invocation string) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, "journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=12", "_SYSTEMD_INVOCATION_ID="+invocation).Output()
	if err != nil {
		return "" // the unit may write elsewhere, and the machine keep no journal
	}
	return plain.LastLines(string(out), 3)
}
