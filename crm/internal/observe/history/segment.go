package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// segment is a file of events, one JSON object a line, in their order. Its name begins
// with the time of the first one.
type segment struct {
	path  string
	begun time.Time
	first Place
	last  Event // without its text
	size  int64
}

const suffix = ".events"

// segments reads what a folder has, the oldest first. A last line that a crash cut off is
// taken away: its event is found again when the log is replayed.
func segments(dir string) ([]segment, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*"+suffix))
	if err != nil {
		return nil, err
	}
	var out []segment
	for _, path := range names {
		s, err := openSegment(path)
		if err != nil {
			return nil, err
		}
		if s.size > 0 {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b segment) int { return a.last.Compare(b.last) })
	return out, nil
}

func openSegment(path string) (segment, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return segment{}, err
	}
	s := segment{path: path}
	whole := data[:bytes.LastIndexByte(data, '\n')+1]
	for len(whole) > 0 {
		line := whole[bytes.LastIndexByte(whole[:len(whole)-1], '\n')+1:]
		if json.Unmarshal(line, &s.last) == nil && s.last.Index > 0 {
			break
		}
		whole = whole[:len(whole)-len(line)] // a disk that was full, or lost power, may leave more than half a line
	}
	s.size, s.begun, s.last = int64(len(whole)), beginOf(path), Event{Place: s.last.Place, Part: s.last.Part, At: s.last.At}
	for line := range bytes.Lines(whole) {
		if json.Unmarshal(line, &s.first) == nil && s.first.Index > 0 {
			break
		}
	}
	if len(whole) == len(data) {
		return s, nil
	}
	if len(whole) == 0 {
		return s, os.Remove(path)
	}
	return s, os.Truncate(path, s.size)
}

func beginOf(path string) time.Time {
	text, _, _ := strings.Cut(filepath.Base(path), ".")
	at, _ := time.Parse(nameLayout, text)
	return at
}

const nameLayout = "20060102T150405Z"

// newSegment makes an empty file for events from a time on.
func newSegment(dir string, begun time.Time) (segment, error) {
	for n := 0; ; n++ {
		path := filepath.Join(dir, fmt.Sprintf("%s.%d%s", begun.UTC().Format(nameLayout), n, suffix))
		f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return segment{}, err
		}
		return segment{path: path, begun: begun}, f.Close()
	}
}

// write appends events. If that fails, nothing of them stays in the file.
func (s *segment) write(events []Event, sync bool) error {
	var b bytes.Buffer
	for _, e := range events {
		line, err := json.Marshal(e)
		if err != nil {
			return err
		}
		b.Write(line)
		b.WriteByte('\n')
	}
	f, err := os.OpenFile(s.path, os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b.Bytes())
	if err != nil {
		err = errors.Join(err, f.Truncate(s.size))
	} else if sync {
		err = f.Sync()
	}
	if err = cmp.Or(err, f.Close()); err != nil {
		return err
	}
	if s.size == 0 {
		s.first = events[0].Place
	}
	last := events[len(events)-1]
	s.size, s.last = s.size+int64(b.Len()), Event{Place: last.Place, Part: last.Part, At: last.At}
	return nil
}

// read calls f for each event. A line that is none is skipped: somebody may have edited
// the file.
func (s *segment) read(f func(e Event)) error {
	file, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewReader(file)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return nil // the end, or a line that is being written
		}
		var e Event
		if json.Unmarshal(line, &e) == nil && e.Index > 0 {
			f(e)
		}
	}
}
