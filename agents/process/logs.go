package process

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// MaxLog is how many bytes of its output are kept of a process, in its log and
// again in the one before, NAME.log.1.
const MaxLog = 4 << 20

// previous is what the name of a log has behind it when a new one was begun.
const previous = ".1"

// logs keeps what processes print small: the run directory is memory, and when
// that is full nothing on the machine works. The processes write by themselves, so
// their output does not end with the daemon. While anybody looks after one of them,
// the kernel tells of each log that grows.
type logs struct {
	dir string
	log hclog.Logger

	mu    sync.Mutex
	users map[string]int  // by path: the number of watchers of processes that write there
	kept  map[string]bool // the resources that are configured; nil: not known
	end   func()          // ends the goroutine; nil when none runs
}

// join begins to look after a log, until leave.
func (l *logs) join(path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.users[path]++
	if l.end != nil {
		return
	}
	if err := l.begin(); err != nil {
		l.log.Warn("the logs of running processes are not limited in size", "directory", l.dir, "error", err)
	}
}

// leave ends that. With the last user goes the log of a resource that has been deleted.
func (l *logs) leave(path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.users[path]--; l.users[path] > 0 {
		return
	}
	delete(l.users, path)
	l.tidy(path)
	if len(l.users) == 0 && l.end != nil {
		l.end()
		l.end = nil
	}
}

// keep says which resources are configured, and removes the logs of all others
// that do not run.
func (l *logs) keep(resources []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.kept = map[string]bool{}
	for _, r := range resources {
		l.kept[r] = true
	}
	files, _ := filepath.Glob(filepath.Join(l.dir, "*.log*"))
	for _, file := range files {
		l.tidy(strings.TrimSuffix(file, previous))
	}
}

// tidy removes a log that nobody uses if its resource is not configured. l.mu is held.
func (l *logs) tidy(path string) {
	name, err := url.PathUnescape(strings.TrimSuffix(filepath.Base(path), ".log"))
	if i := strings.LastIndexByte(name, ':'); i > 0 {
		name = name[:i] // an instance of a clone
	}
	if err != nil || l.kept == nil || l.kept[name] || l.users[path] > 0 {
		return
	}
	for _, file := range []string{path, path + previous} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.log.Warn("the log of a deleted resource is left", "error", err)
		}
	}
}

// begin starts the goroutine that hears of growing logs. l.mu is held.
func (l *logs) begin() error {
	if err := os.MkdirAll(l.dir, 0o750); err != nil {
		return err
	}
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return fmt.Errorf("inotify: %w", err)
	}
	news := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, l.dir, unix.IN_MODIFY); err != nil {
		news.Close()
		return fmt.Errorf("watch %s: %w", l.dir, err)
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		l.follow(news, done)
	}()
	l.end = func() {
		close(done)
		news.Close()
		<-ended
	}
	return nil
}

// breath is how long the news are collected: a program that prints without a pause
// must not keep us busy. It prints a few hundred megabytes at most meanwhile.
const breath = 100 * time.Millisecond

// follow trims each log that has grown too large, until done is closed.
func (l *logs) follow(news *os.File, done <-chan struct{}) {
	files, _ := filepath.Glob(filepath.Join(l.dir, "*.log")) // nobody has looked until now
	buffer := make([]byte, 64<<10)
	for {
		for _, file := range files {
			if err := trim(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				l.log.Warn("a log could not be shortened", "error", err)
			}
		}
		n, err := news.Read(buffer)
		if err != nil {
			return
		}
		select {
		case <-done:
			return
		case <-time.After(breath):
		}
		files = l.grown(buffer[:n])
	}
}

// grown reads the names out of the kernel's news (inotify(7)). News that were lost
// concern any log.
func (l *logs) grown(news []byte) []string {
	var files []string
	seen := map[string]bool{}
	for len(news) >= unix.SizeofInotifyEvent {
		mask := binary.NativeEndian.Uint32(news[4:])
		length := int(binary.NativeEndian.Uint32(news[12:]))
		if mask&unix.IN_Q_OVERFLOW != 0 {
			files, _ = filepath.Glob(filepath.Join(l.dir, "*.log"))
			return files
		}
		name := string(bytes.TrimRight(news[unix.SizeofInotifyEvent:unix.SizeofInotifyEvent+length], "\x00"))
		if strings.HasSuffix(name, ".log") && !seen[name] {
			seen[name] = true
			files = append(files, filepath.Join(l.dir, name))
		}
		news = news[unix.SizeofInotifyEvent+length:]
	}
	return files
}

// trim moves the end of a log that has become too large into the previous one, and empties
// it. The writer goes on at its beginning, because it appends. What is written between the
// last reading and the emptying is lost.
func trim(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	var st unix.Stat_t
	// A writer that does not append leaves a hole at the beginning, which takes no memory.
	if err := unix.Fstat(int(f.Fd()), &st); err != nil || min(st.Size, st.Blocks*512) <= MaxLog {
		return err
	}
	if _, err := f.Seek(-MaxLog, io.SeekEnd); err != nil {
		return err
	}
	tail, err := io.ReadAll(io.LimitReader(f, 2*MaxLog))
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	tail = tail[max(len(tail)-MaxLog, 0):]
	if _, whole, ok := bytes.Cut(tail, []byte("\n")); ok {
		tail = whole
	}
	if err := os.WriteFile(path+previous, tail, 0o640); err != nil {
		return err
	}
	return f.Truncate(0)
}
