package runner

import (
	"encoding/json"
	"io"
	"math"
	"os"
	"syscall"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// notes are what an attempt's file says. Each line is a JSON object that adds some of the fields.
type notes struct {
	PID  int           `json:"pid,omitempty"` // of the supervisor, before it starts the command
	Born uint64        `json:"born,omitempty"`
	Halt string        `json:"halt,omitempty"` // from the daemon: why the command has to end
	End  *jobstate.End `json:"end,omitempty"`
}

func (n notes) supervisor() proc.Stat { return proc.Stat{PID: n.PID, Born: n.Born} }

func openNotes(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
}

func readNotes(f *os.File) (n notes) {
	for lines := json.NewDecoder(io.NewSectionReader(f, 0, math.MaxInt64)); lines.Decode(&n) == nil; {
	}
	return n
}

func addNotes(f *os.File, n notes) error { return json.NewEncoder(f).Encode(n) }

// lock fails while a supervisor has the file. The lock belongs to the open file, so a child inherits it (flock(2)).
func lock(f *os.File) bool { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil }
