package runner

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Output is kept in files of one segment each: the first one of an attempt, and its last ones.
const (
	segment      = 1 << 20
	lastSegments = 9
	maxOutputs   = 256 << 20 // of a node, whose log is on the same disk
)

func outputPath(dir string, token uint64) string {
	return filepath.Join(dir, strconv.FormatUint(token, 10))
}

func segmentPath(path string, n int64) string { return path + "." + strconv.FormatInt(n, 10) }

// output takes what a command prints. It never holds the command up, even with a full disk.
type output struct {
	path string
	pipe *os.File
	done chan struct{}

	file  *os.File
	bytes int64
	tail  program.Buffer
}

// open returns the end that the command writes to. That belongs to its user, who may open it again as /dev/stdout.
func (o *output) open(user *syscall.Credential) (pipe *os.File, err error) {
	if o.pipe, pipe, err = os.Pipe(); err != nil {
		return nil, err
	}
	if user != nil {
		_ = pipe.Chown(int(user.Uid), int(user.Gid))
	}
	o.done = make(chan struct{})
	go func() {
		defer close(o.done)
		_, _ = io.CopyBuffer(o, struct{ io.Reader }{o.pipe}, make([]byte, 64<<10))
	}()
	return pipe, nil
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	_, _ = o.tail.Write(b)
	for rest := b; len(rest) > 0; {
		if n := o.bytes / segment; o.bytes%segment == 0 {
			_ = o.file.Close()
			if n > lastSegments {
				_ = os.Remove(segmentPath(o.path, n-lastSegments))
			}
			o.file, _ = os.OpenFile(segmentPath(o.path, n), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		}
		fits := min(int64(len(rest)), segment-o.bytes%segment)
		_, _ = o.file.Write(rest[:fits])
		o.bytes, rest = o.bytes+fits, rest[fits:]
	}
	return len(b), nil
}

// finish reads the rest. A program that is no descendant may have been given the pipe, so the wait is short.
func (o *output) finish(secrets []string) (bytes int64, tail string) {
	_ = o.pipe.SetReadDeadline(time.Now().Add(2 * time.Second))
	<-o.done
	tail = o.tail.String()
	for _, s := range secrets {
		tail = strings.ReplaceAll(tail, s, secretive.Hidden)
	}
	if len(tail) > jobstate.MaxTail {
		tail = tail[len(tail)-jobstate.MaxTail:]
		if _, whole, _ := strings.Cut(tail, "\n"); whole != "" {
			tail = whole
		}
	}
	return o.bytes, strings.ToValidUTF8(tail, "?")
}

// kept is a segment on disk.
type kept struct {
	name   string
	token  uint64
	number int64
}

// segments lists a node's segments, the oldest first.
func segments(dir string) (all []kept) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		first, _, _ := strings.Cut(e.Name(), ".")
		token, err1 := strconv.ParseUint(first, 10, 64)
		number, err2 := strconv.ParseInt(strings.TrimPrefix(filepath.Ext(e.Name()), "."), 10, 64)
		if err1 == nil && err2 == nil {
			all = append(all, kept{e.Name(), token, number})
		}
	}
	slices.SortFunc(all, func(a, b kept) int { return cmp.Or(cmp.Compare(a.token, b.token), cmp.Compare(a.number, b.number)) })
	return all
}

// Read returns the next part of an attempt's output, and where it begins. That is after offset if some was dropped.
func Read(dir string, token uint64, offset int64) (data []byte, from int64) {
	path := outputPath(dir, token)
	data, err := os.ReadFile(segmentPath(path, offset/segment))
	if err == nil && (offset%segment < int64(len(data)) || len(data) == 0) {
		return data[min(offset%segment, int64(len(data))):], offset
	}
	for _, s := range segments(dir) {
		if s.token == token && s.number > offset/segment {
			if data, err := os.ReadFile(segmentPath(path, s.number)); !errors.Is(err, os.ErrNotExist) {
				return data, s.number * segment
			}
		}
	}
	return nil, offset
}

// unrecorded tells the attempts of which a book has no record any more. It reads the book only when it is asked.
func unrecorded(b jobstate.Book) func(token uint64) bool {
	recorded := sync.OnceValue(func() map[uint64]bool {
		tokens := map[uint64]bool{}
		for _, j := range b.Jobs {
			for run := range j.All {
				for _, p := range run.Parts {
					for _, a := range p.Attempts {
						tokens[a.Token] = true
					}
				}
			}
		}
		return tokens
	})
	return func(token uint64) bool { return token <= b.Token && !recorded()[token] }
}

// sweep removes the output that is no longer needed, and the oldest beyond the node's limit.
func sweep(dir string, gone func(token uint64) bool) {
	var total int64
	for _, s := range slices.Backward(segments(dir)) {
		path := filepath.Join(dir, s.name)
		if info, err := os.Stat(path); err == nil {
			total += max(info.Size(), 4<<10)
		}
		if gone(s.token) || total > maxOutputs {
			_ = os.Remove(path) // the next sweep tries again
		}
	}
}
