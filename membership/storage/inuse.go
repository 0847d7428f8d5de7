package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
)

// InUse says whether a process has the log in a member's folder open. Such a process
// holds locks on the log's segments, which end with it however it ends.
func InUse(dir string) (bool, error) {
	segments, err := filepath.Glob(filepath.Join(logDir(dir), "*.wal"))
	if err != nil {
		return false, fmt.Errorf("cannot list the log's segment files: %w", err)
	}
	for _, path := range segments {
		l, err := fileutil.TryLockFile(path, os.O_WRONLY, fileutil.PrivateFileMode)
		switch {
		case errors.Is(err, fileutil.ErrLocked):
			return true, nil
		case err != nil:
			return false, fmt.Errorf("cannot check the lock on the log: %w", err)
		}
		if err := l.Close(); err != nil {
			return false, fmt.Errorf("cannot check the lock on the log: %w", err)
		}
	}
	return false, nil
}
