package daemon

import (
	"errors"
	"io/fs"
	"os"

	"github.com/holdfast-ha/holdfast/membership/identity"
)

// A daemon holds its keys in memory and its log open, so it goes on when its state folder is
// deleted. That would be found out only at the next start, which fails. So the daemon looks, and
// the status warns while the node can still be emptied.

// stateFolder is the state folder as the daemon found it at its start.
type stateFolder struct {
	path string
	log  fs.FileInfo // of the folder with the log
}

func noteStateFolder(path string) (stateFolder, error) {
	log, err := os.Stat(MembershipDir(path))
	return stateFolder{path, log}, err
}

// gone reports whether the keys or the log are no longer there. A copy that was put in the
// place of the log is not the one that the daemon writes to.
func (f stateFolder) gone() bool {
	if f.log == nil {
		return false
	}
	now, err := os.Stat(MembershipDir(f.path))
	return errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(f.log, now) || identity.Missing(f.path)
}
