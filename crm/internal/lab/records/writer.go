package records

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Socket is where the observer listens in every host.
const Socket = "/var/lib/hosts/observer.sock"

// A record is a line with its own number and the number of its writer.
const (
	recordPrefix = "record "
	recordFormat = recordPrefix + "%10d by %10d\n"
	recordSize   = 32
)

// greeting is a writer's first message. The observer answers each message with the writer's number.
type greeting struct {
	Path  string
	Found []int // the writer of each record in the file; 0 if the record is damaged
}

// attempt is the result of writing the next record.
type attempt struct{ Synced bool }

// Write appends a record to a file at each interval and reports it to the observer, until ctx is canceled.
// Like many servers, it keeps running after an I/O error.
func Write(ctx context.Context, observer io.ReadWriter, path string, interval time.Duration) error {
	f, err := open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	found, err := read(f)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	var writer int
	out, in := json.NewEncoder(observer), json.NewDecoder(observer)
	for next, message := len(found), any(greeting{f.Name(), found}); ; {
		if err := errors.Join(out.Encode(message), in.Decode(&writer)); err != nil {
			return fmt.Errorf("cannot report to the lab's observer: %w", err)
		}
		if sleep.For(ctx, interval) != nil {
			return nil
		}
		_, err := f.WriteAt(fmt.Appendf(nil, recordFormat, next, writer), int64(next)*recordSize)
		synced := err == nil && f.Sync() == nil
		if synced {
			next++
		}
		message = attempt{synced}
	}
}

// open opens or creates a file under its absolute path, and makes its directory entry durable.
func open(path string) (*os.File, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	if err := dir.Sync(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// read returns the writer of each complete record. It rejects a file that was made for something else.
func read(f io.Reader) (found []int, err error) {
	in := bufio.NewReader(f)
	if start, _ := in.Peek(len(recordPrefix)); !strings.HasPrefix(recordPrefix, strings.TrimRight(string(start), "\x00")) {
		return nil, errors.New("the file contains data that 'crm lab writer' did not write")
	}
	for record := make([]byte, recordSize); ; {
		if _, err := io.ReadFull(in, record); err == io.EOF || err == io.ErrUnexpectedEOF {
			return found, nil
		} else if err != nil {
			return nil, err
		}
		var number, writer int
		if _, err := fmt.Sscanf(string(record), recordFormat, &number, &writer); err != nil || number != len(found) {
			writer = 0
		}
		found = append(found, writer)
	}
}
