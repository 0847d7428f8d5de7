package process

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// begin starts the goroutines that hear of growing logs. l.mu is held.
func (l *logs) begin() error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return fmt.Errorf("inotify: %w", err)
	}
	l.hear = func(dir string) {
		if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_MODIFY); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.log.Warn("cannot limit the size of the logs of running processes", "directory", dir, "error", err)
		}
	}
	for _, dir := range l.dirs() {
		l.hear(dir)
	}
	news, done := os.NewFile(uintptr(fd), "inotify"), make(chan struct{})
	var unsynced sync.Map // names of logs
	go l.follow(news, &unsynced, done)
	go l.flush(&unsynced, done)
	l.end = func() { // it waits for neither, since their disk may hang
		close(done)
		news.Close()
	}
	return nil
}

const (
	// breath is how long the news are collected: a program that prints without a pause
	// must not keep us busy. It prints a few hundred megabytes at most meanwhile.
	breath = 100 * time.Millisecond

	// flushEvery is how much of the latest output a power cut may take.
	flushEvery = time.Second
)

// follow trims each log that has grown too large, until done is closed.
func (l *logs) follow(news *os.File, unsynced *sync.Map, done <-chan struct{}) {
	names := l.names() // nobody has looked until now
	buffer := make([]byte, 64<<10)
	for {
		for _, name := range names {
			for _, dir := range l.dirs() {
				if err := logfile.Trim(filepath.Join(dir, name)); err != nil && !errors.Is(err, unix.EROFS) {
					l.log.Warn("cannot truncate a process log", "error", err)
				}
			}
			unsynced.Store(name, true)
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
		names = l.grown(buffer[:n])
	}
}

// flush writes the logs that have grown to the disk, one at a time, until done is closed.
func (l *logs) flush(unsynced *sync.Map, done <-chan struct{}) {
	for l.dir != l.spare {
		select {
		case <-done:
			return
		case <-time.After(flushEvery):
		}
		for name := range unsynced.Range {
			unsynced.Delete(name)
			logfile.Sync(filepath.Join(l.dir, name.(string)))
		}
	}
}

// names are those of all logs.
func (l *logs) names() []string { return lists.Map(l.all("*.log"), filepath.Base) }

// grown reads the names out of the kernel's news (inotify(7)). News that were lost
// concern any log.
func (l *logs) grown(news []byte) []string {
	var names []string
	seen := map[string]bool{}
	for len(news) >= unix.SizeofInotifyEvent {
		mask := binary.NativeEndian.Uint32(news[4:])
		length := int(binary.NativeEndian.Uint32(news[12:]))
		if mask&unix.IN_Q_OVERFLOW != 0 {
			return l.names()
		}
		name := string(bytes.TrimRight(news[unix.SizeofInotifyEvent:unix.SizeofInotifyEvent+length], "\x00"))
		if strings.HasSuffix(name, ".log") && !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
		news = news[unix.SizeofInotifyEvent+length:]
	}
	return names
}
