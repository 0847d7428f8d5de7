package postgres

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// pg_rewind changes the data folder in place. If it breaks off, as when the new primary dies too, the
// folder is a mix of two histories, and PostgreSQL's manual (pg_rewind, "Warning") asks for a new
// copy. A file beside the folder marks a rewind that is under way.
//
// Invariant: no server is started on a folder with that mark, and it is not rewound again.
func rewindMark(data string) string { return data + ".holdfast-rewind" }

// markRewind puts the mark on the disk, so that it survives a loss of power.
func markRewind(data string) error { return durable.WriteFile(rewindMark(data), nil, 0o600) }

func unmarkRewind(data string) error { return replicated.RemoveIfThere(rewindMark(data)) }

// rewindBrokeOff says whether a pg_rewind with this output and result may have left the folder half
// changed. It changes nothing before it has named the checkpoint that it rewinds from.
func rewindBrokeOff(output string, err error) bool {
	var exit *exec.ExitError
	return errors.As(err, &exit) && (!exit.Exited() || rewindBegan(output))
}

func rewindBegan(output string) bool {
	return strings.Contains(output, "rewinding from last common checkpoint")
}

// errHalfRewound is the failure of a start on a marked folder.
func errHalfRewound(data, howToCopy string) error {
	return fmt.Errorf("an interrupted pg_rewind left %s unusable. To recopy the data, set return = %q or %s. If you have restored the data, remove %s",
		data, Copy, howToCopy, rewindMark(data))
}
