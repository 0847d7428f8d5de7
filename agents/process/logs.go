package process

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
)

// MaxLog is how many bytes of its output are kept of a process, in its log and
// again in the one before, NAME.log.1.
const MaxLog = logfile.Max

// logs keeps what processes print small, and on the disk. The processes write by themselves, so
// their output does not end with the daemon. While anybody looks after one of them,
// the kernel tells of each log that grows.
type logs struct {
	dir   string
	spare string // the run directory, for when dir can not be written
	log   hclog.Logger

	mu    sync.Mutex
	users map[string]int   // by the log's name: the number of watchers of processes that write there
	kept  map[string]bool  // whether a resource is configured; false for one that was; nil: not known
	end   func()           // ends the goroutines; nil when none runs
	hear  func(dir string) // asks for the news of a folder, while they run
}

func (l *logs) dirs() []string { return slices.Compact([]string{l.spare, l.dir}) }

// open opens a log for a new process to append to.
func (l *logs) open(name string) (*os.File, output, error) {
	spare := filepath.Join(l.spare, name)
	path := logfile.Choose(filepath.Join(l.dir, name), spare)
	f, err := appendTo(path)
	if err != nil && path != spare {
		path = spare
		f, err = appendTo(path)
	}
	if err != nil {
		return nil, output{}, fmt.Errorf("cannot open the log: %w", err)
	}
	if path == spare && l.dir != l.spare {
		l.log.Warn("the log directory is full or not writable; using a temporary log file, which will be lost at the next boot", "directory", l.dir, "log", path)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end != nil {
		l.hear(filepath.Dir(path)) // it may be new
	}
	size, _ := f.Seek(0, io.SeekEnd) // without it, a reason may quote an earlier process
	return f, output{path, size}, nil
}

func appendTo(path string) (*os.File, error) {
	_ = logfile.Trim(path) // follow tries again, and reports the error
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
}

// join begins to look after a log, until leave.
func (l *logs) join(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.users[name]++
	if l.end != nil {
		return
	}
	if err := l.begin(); err != nil {
		l.log.Warn("cannot limit the size of the logs of running processes", "error", err)
	}
}

// leave ends that. With the last user goes the log of a resource that has been deleted.
func (l *logs) leave(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.users[name]--; l.users[name] > 0 {
		return
	}
	delete(l.users, name)
	for _, dir := range l.dirs() {
		l.tidy(filepath.Join(dir, name))
	}
	if len(l.users) == 0 && l.end != nil {
		l.end()
		l.end = nil
	}
}

// keep says which resources are configured, and removes the logs of all others
// that do not run.
func (l *logs) keep(resources []string) {
	files := l.all("*.log*")
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := map[string]bool{}
	for r := range l.kept {
		kept[r] = false
	}
	for _, r := range resources {
		kept[r] = true
	}
	l.kept = kept
	for _, file := range files {
		l.tidy(strings.TrimSuffix(file, logfile.Previous))
	}
}

func (l *logs) all(pattern string) (files []string) {
	for _, dir := range l.dirs() {
		found, _ := filepath.Glob(filepath.Join(dir, pattern))
		files = append(files, found...)
	}
	return files
}

// unknownLogsStay is how long the lasting log of an unknown resource is kept. A node that comes back from a
// fencing reads older configurations first, and must not delete the evidence then.
const unknownLogsStay = 7 * 24 * time.Hour

// tidy removes a log that nobody uses if its resource is not configured. l.mu is held.
func (l *logs) tidy(path string) {
	name, err := url.PathUnescape(strings.TrimSuffix(filepath.Base(path), ".log"))
	if i := strings.LastIndexByte(name, ':'); i > 0 {
		name = name[:i] // an instance of a clone
	}
	configured, known := l.kept[name]
	if err != nil || l.kept == nil || configured || l.users[filepath.Base(path)] > 0 {
		return
	}
	if !known && filepath.Dir(path) != l.spare && time.Since(logfile.Written(path)) < unknownLogsStay {
		return
	}
	for _, file := range []string{path, path + logfile.Previous} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.log.Warn("cannot remove the log of a deleted resource", "error", err)
		}
	}
}
