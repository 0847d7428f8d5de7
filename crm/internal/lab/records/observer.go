package records

import (
	"encoding/json"
	"io"
	"maps"
	"slices"
	"sync"
	"time"
)

// Report is what the observer has seen.
type Report struct {
	OK    bool   `json:"ok"` // no record was lost, and no file had two writers
	Files []File `json:"files"`
}

// File is the history of one file.
type File struct {
	Path         string    `json:"path"`
	Synced       int       `json:"synced"`
	Lost         int       `json:"lost"`
	LongestGapMS int64     `json:"longest-gap-ms"` // between two synced records, or since the last one
	Writers      []Writer  `json:"writers"`        // in the order in which they started
	Overlaps     []Overlap `json:"overlaps,omitempty"`
}

// Writer is one run of the writer.
type Writer struct {
	Host    string    `json:"host"`
	Started time.Time `json:"started"`
	Last    time.Time `json:"last,omitzero"` // when it last reported a synced record
	Synced  int       `json:"synced"`
	Errors  int       `json:"errors"` // failed writes
}

// Overlap says that a writer synced a record after a later writer had started.
type Overlap struct {
	Earlier string    `json:"earlier"` // the hosts of the two writers
	Later   string    `json:"later"`
	At      time.Time `json:"at"` // when this was first seen
}

// Observer collects the reports of writers. The zero value is ready to use.
type Observer struct {
	mu    sync.Mutex
	files map[string]*history
}

// history is the observer's state for one file. Writers are numbered from 1.
type history struct {
	File
	expected   map[int]int     // the writer of each record that was reported and is not known to be lost
	found      []int           // what the latest writer found when it started
	overlapped map[[2]int]bool // pairs of writers that are in Overlaps
	last       time.Time       // of the latest synced record
}

// Observe receives the reports of one writer until its connection is closed.
func (o *Observer) Observe(host string, conn io.ReadWriter) {
	in, out := json.NewDecoder(conn), json.NewEncoder(conn)
	var g greeting
	if in.Decode(&g) != nil {
		return
	}
	h, writer := o.start(host, g)
	var a attempt
	for next := len(g.Found); out.Encode(writer) == nil && in.Decode(&a) == nil; {
		o.mu.Lock()
		if a.Synced {
			h.add(writer, next, time.Now())
			next++
		} else {
			h.Writers[writer-1].Errors++
		}
		o.mu.Unlock()
	}
}

// start registers a writer, and counts the reported records that it did not find.
func (o *Observer) start(host string, g greeting) (*history, int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.files == nil {
		o.files = map[string]*history{}
	}
	h := o.files[g.Path]
	if h == nil {
		h = &history{File: File{Path: g.Path}, expected: map[int]int{}, overlapped: map[[2]int]bool{}}
		o.files[g.Path] = h
	}
	h.found = g.Found
	h.Writers = append(h.Writers, Writer{Host: host, Started: time.Now()})
	for record, writer := range h.expected {
		if !h.wasFound(writer, record) {
			h.Lost++
			delete(h.expected, record)
		}
	}
	return h, len(h.Writers)
}

func (h *history) wasFound(writer, record int) bool {
	return record < len(h.found) && h.found[record] == writer
}

// add registers a synced record. The last report of a writer can arrive after its successor has
// started; that is not an overlap if the successor found the record.
func (h *history) add(writer, record int, now time.Time) {
	w, latest := &h.Writers[writer-1], len(h.Writers)
	if pair := [2]int{writer, latest}; writer != latest && !h.wasFound(writer, record) && !h.overlapped[pair] {
		h.overlapped[pair] = true
		h.Overlaps = append(h.Overlaps, Overlap{Earlier: w.Host, Later: h.Writers[latest-1].Host, At: now})
	}
	if _, overwritten := h.expected[record]; overwritten {
		h.Lost++
	}
	if h.Synced > 0 {
		h.LongestGapMS = max(h.LongestGapMS, now.Sub(h.last).Milliseconds())
	}
	h.expected[record], h.last, w.Last = writer, now, now
	h.Synced++
	w.Synced++
}

// Report returns the history of all files, sorted by path.
func (o *Observer) Report() *Report {
	o.mu.Lock()
	defer o.mu.Unlock()
	r := &Report{OK: true, Files: []File{}}
	for _, path := range slices.Sorted(maps.Keys(o.files)) {
		f := o.files[path].File
		f.Writers, f.Overlaps = slices.Clone(f.Writers), slices.Clone(f.Overlaps)
		if last := o.files[path].last; !last.IsZero() {
			f.LongestGapMS = max(f.LongestGapMS, time.Since(last).Milliseconds())
		}
		r.Files = append(r.Files, f)
		r.OK = r.OK && f.Lost == 0 && len(f.Overlaps) == 0
	}
	return r
}
