// Package logfile stores the output of managed services in size-limited files that survive a reboot of the
// node.
package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// Max is how many bytes are kept in a log, and again in the one before.
	Max = 4 << 20

	// Previous ends the name of the log before.
	Previous = ".1"

	// diskLimit is how long a start waits for the disk of the logs.
	diskLimit = time.Second
)

// Choose is the path lasting, or spare if the disk of that is full, read-only or hangs. Logs never prevent a start.
// It makes the folder of lasting.
func Choose(lasting, spare string) string {
	answer := make(chan bool, 1)
	go func() { answer <- usable(lasting) }()
	select {
	case yes := <-answer:
		if yes {
			return lasting
		}
	case <-time.After(diskLimit):
	}
	return spare
}

// Latest is the one of the two that was written last, for a reader.
func Latest(lasting, spare string) string {
	if Written(spare).After(Written(lasting)) {
		return spare
	}
	return lasting
}

// Written is when a file was last changed, or the zero time.
func Written(path string) time.Time {
	if info, err := os.Stat(path); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// usable asks for room that any user may take, and for some more than none: many programs end when they can not print.
func usable(path string) bool {
	var disk unix.Statfs_t
	dir := filepath.Dir(path)
	if os.MkdirAll(dir, 0o750) != nil || unix.Statfs(dir, &disk) != nil {
		return false
	}
	roomy := disk.Blocks == 0 || disk.Bavail*uint64(disk.Bsize) >= Max // some file systems have no size
	if err := unix.Access(path, unix.W_OK); !errors.Is(err, fs.ErrNotExist) {
		return roomy && err == nil
	}
	return roomy && (disk.Files == 0 || disk.Ffree > 0) && unix.Access(dir, unix.W_OK) == nil
}

// Trim moves the end of a log that has become too large into the previous one, and empties it, also if
// there is no room for that. The writer goes on at its beginning, because it appends. What is written between
// the last reading and the emptying is lost. A log that does not exist is no error.
//
// The folder may belong to the service's user, so no link is followed.
func Trim(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	var st unix.Stat_t
	// A writer that does not append leaves a hole at the beginning, which takes no room.
	if err := unix.Fstat(int(f.Fd()), &st); err != nil || st.Nlink > 1 || min(st.Size, st.Blocks*512) <= Max {
		return err
	}
	if _, err := f.Seek(-Max, io.SeekEnd); err != nil {
		return err
	}
	tail, err := io.ReadAll(io.LimitReader(f, 2*Max))
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	tail = tail[max(len(tail)-Max, 0):]
	if _, whole, ok := bytes.Cut(tail, []byte("\n")); ok {
		tail = whole
	}
	return errors.Join(writeAnew(path+Previous, tail), f.Truncate(0))
}

func writeAnew(path string, text []byte) error {
	_ = unix.Unlink(path) // if it stays, the open fails
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// Sync writes a log and the one before to their disk. The kernel would take half a minute for that, and a
// fencing would lose the lines that tell why it came.
func Sync(path string) {
	for _, name := range []string{path, path + Previous, filepath.Dir(path)} {
		if f, err := os.Open(name); err == nil {
			_ = f.Sync() // the next line brings another try
			f.Close()
		}
	}
}
