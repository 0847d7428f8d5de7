package keys

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
)

// isFile distinguishes a file from the address of a server. A directory needs a slash in its path,
// because it may have the name of a host.
func isFile(source string) bool {
	if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() {
		return true
	}
	return !strings.Contains(source, "://") && (strings.Contains(strings.TrimSuffix(source, "/"), "/") || filepath.Ext(source) == ".db")
}

// openSnapshot reads the keys with a prefix from an etcd snapshot or database.
func openSnapshot(path, prefix string) (_ *transfer.Stream, done func() error, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, console.FileError(err)
	} else if !info.Mode().IsRegular() {
		return nil, nil, exit.Errorf(exit.NoInput, "%s is not a regular file: specify a snapshot, or member/snap/db in etcd's data directory", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, console.FileError(err)
	}
	defer func() {
		if err != nil {
			_ = file.Close() // the file was only read
		}
	}()
	// A running etcd locks its database, and overwrites pages at any time.
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, nil, exit.Errorf(exit.Unavailable, "%s is in use: stop etcd, or import from its address", path)
	}
	keys, err := transfer.ReadSnapshot(file, info.Size(), prefix, time.Now())
	if errors.Is(err, transfer.ErrNotSnapshot) {
		return nil, nil, exit.Errorf(exit.Data, "%s: %w; decompress it if necessary, or use 'crm cluster restore' for a cluster backup", path, err)
	} else if err != nil {
		return nil, nil, exit.Errorf(exit.Data, "%s: %w; the store is unchanged", path, err)
	}
	return keys, file.Close, nil
}
