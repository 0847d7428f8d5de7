package daemon

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// selfFencingRecord is a file in the run directory with the self-fencing that this boot uses. The watchdog of
// the previous daemon keeps counting while a new daemon replays its log, and the new one must take over
// that watchdog, not one from an old configuration.
type selfFencingRecord string

func selfFencingRecordIn(runDir string) selfFencingRecord {
	return selfFencingRecord(filepath.Join(runDir, "self-fencing"))
}

const selfFencingFormat = "%q %q %q %d %t %t\n"

func (r selfFencingRecord) write(w selfFencing) error {
	return durable.WriteFile(string(r), fmt.Appendf(nil, selfFencingFormat, w.slot, w.disks, w.watchdog, w.timeout, w.promised, w.virtual), 0o600)
}

// duringReplay returns the self-fencing to use until the state is current.
func (r selfFencingRecord) duringReplay(s *state.State, node string, boot uint64) (w selfFencing) {
	text, _ := os.ReadFile(string(r)) // the first daemon of a boot finds none
	if _, err := fmt.Sscanf(string(text), selfFencingFormat, &w.slot, &w.disks, &w.watchdog, &w.timeout, &w.promised, &w.virtual); err == nil {
		return w
	}
	if n := s.Nodes[node]; n != nil && n.Boot == boot { // the previous daemon was a version that writes no record
		return selfFencingOf(s, node, false)
	}
	return selfFencing{}
}
