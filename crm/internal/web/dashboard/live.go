package dashboard

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

const (
	// keepAlive is the longest pause of a stream. The script takes 1.4 s of silence for the loss of
	// this node.
	keepAlive = 600 * time.Millisecond
	// writeLimit ends the stream of a browser that does not read.
	writeLimit = 30 * time.Second
)

// serveLive streams the changes of the overview, one JSON value a line, and empty lines in
// between. ?have= is the tag of the frame that the page shows; ?head=1 asks only for the list
// that every page has.
func (d *Dashboard) serveLive(w http.ResponseWriter, r *http.Request) {
	defer d.overview.watch()()
	w.Header().Set("Content-Type", "application/x-ndjson")
	control := http.NewResponseController(w)
	write := func(line []byte) bool {
		_ = control.SetWriteDeadline(time.Now().Add(writeLimit)) // a writer without deadlines waits
		_, err := w.Write(line)
		return err == nil && control.Flush() == nil
	}
	if !write([]byte("\n")) {
		return
	}
	headOnly := r.FormValue("head") != ""
	beat := time.NewTimer(keepAlive)
	defer beat.Stop()
	var shown *frame
	for d.rights(r).Has(api.RoleLook) {
		line := []byte("\n")
		f, renewed := d.overview.latest()
		if f != nil && shown == nil && f.Tag == r.FormValue("have") {
			line = f.updateFrom(f, headOnly)
		} else if f != nil && (shown == nil || f.Tag != shown.Tag || f.Status.Index != shown.Status.Index) {
			line = f.updateFrom(shown, headOnly)
		}
		if shown = f; !write(line) {
			return
		}
		beat.Reset(time.Until(time.Now().Truncate(keepAlive).Add(keepAlive))) // all streams wake the process together
		select {
		case <-renewed:
		case <-beat.C:
		case <-r.Context().Done():
			return
		case <-d.overview.closed:
			return
		}
	}
}

// serveSummary answers the page of another node or cluster.
func (d *Dashboard) serveSummary(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(d.overview.current().Summary) // the browser may be gone
}
