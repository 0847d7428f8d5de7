package refusals

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The bounds of a book. Each new record is also one line of the daemon's log.
const (
	window    = time.Minute
	perCaller = 10 // new records in a window; one more counts the rest
	perWindow = 60 // of all callers; one more counts the rest
	kept      = 2000
	longest   = 300 // characters of a text
	saveAfter = 5 * time.Second
)

// What stands in a record that counts tries beyond the bounds.
const (
	others  = "others"
	further = "further requests"
	tooMany = "too many requests to list individually"
)

// Record is a try that was refused, Count times from At to Last.
type Record struct {
	At    time.Time `json:"at"`
	Last  time.Time `json:"last"`
	Count int       `json:"count"`
	Node  string    `json:"node"`
	Who   string    `json:"who"`
	What  string    `json:"what"`
	Why   string    `json:"why"`

	// Granted marks a session that was begun. That needs no quorum either, so it is kept here.
	Granted bool `json:"granted,omitempty"`
}

// Book holds the records of a node.
type Book struct {
	file string
	log  hclog.Logger

	disk sync.Mutex // taken before mu

	mu     sync.Mutex
	all    []Record // the oldest first
	save   *time.Timer
	closed bool
}

// Open reads a book from its file. Without a file it is kept in memory.
func Open(file string, log hclog.Logger) *Book {
	b := &Book{file: file, log: log}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &b.all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the record of refused requests; earlier refusals will be missing from the audit log", "file", file, "error", err)
		b.all = nil
	}
	return b
}

// All are the records, the oldest first.
func (b *Book) All() []Record {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]Record{}, b.all...)
}

// Note takes in one try. It never waits for the disk.
func (b *Book) Note(r Record) {
	r.Who, r.What, r.Why = plain.Line(r.Who, longest), plain.Line(r.What, longest), plain.Line(r.Why, longest)
	b.mu.Lock()
	r, isNew := b.add(r)
	if b.save == nil && b.file != "" && !b.closed {
		b.save = time.AfterFunc(saveAfter, b.write)
	}
	b.mu.Unlock()
	if isNew && !r.Granted {
		b.log.Warn("refused a request", "author", r.Who, "request", r.What, "reason", r.Why)
	}
}

// add counts a try in a record of the last minute, or gives the new record that it has made.
func (b *Book) add(r Record) (Record, bool) {
	from := len(b.all)
	for from > 0 && r.At.Sub(b.all[from-1].At).Abs() < window {
		from--
	}
	recent := b.all[from:]
	countIn := func(who, what, why string) bool {
		r.Who, r.What, r.Why = who, what, why
		i := slices.IndexFunc(recent, func(o Record) bool { return o.Who == who && o.What == what && o.Why == why && o.Granted == r.Granted })
		if i >= 0 {
			recent[i].Count++
			recent[i].Last = r.At
		}
		return i >= 0
	}
	// Granted requests have limits of their own, so that they cannot hide a failed login.
	alike := slices.DeleteFunc(slices.Clone(recent), func(o Record) bool { return o.Granted != r.Granted })
	if countIn(r.Who, r.What, r.Why) ||
		byCaller(alike)[r.Who] >= perCaller && countIn(r.Who, further, tooMany) ||
		len(alike) >= perWindow && countIn(others, further, tooMany) {
		return r, false
	}
	r.Count, r.Last = 1, r.At
	if b.all = append(b.all, r); len(b.all) > kept {
		b.dropOne()
	}
	return r, true
}

func byCaller(list []Record) map[string]int {
	n := map[string]int{}
	for _, r := range list {
		n[r.Who]++
	}
	return n
}

// dropOne removes the oldest record of the caller who has the most.
func (b *Book) dropOne() {
	counts, at := byCaller(b.all), 0
	for i, r := range b.all {
		if counts[r.Who] > counts[b.all[at].Who] {
			at = i
		}
	}
	b.all = slices.Delete(b.all, at, at+1)
}

// write saves the book if it has changed.
func (b *Book) write() {
	b.disk.Lock()
	defer b.disk.Unlock()
	b.mu.Lock()
	timer, all := b.save, slices.Clone(b.all)
	b.save = nil
	b.mu.Unlock()
	if timer == nil {
		return
	}
	timer.Stop()
	text, err := json.Marshal(all)
	if err == nil {
		err = durable.WriteFile(b.file, text, 0o600)
	}
	if err != nil {
		b.log.Warn("cannot save the record of refused requests", "error", err)
	}
}

// Close saves what is not on the disk yet.
func (b *Book) Close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	b.write()
}
