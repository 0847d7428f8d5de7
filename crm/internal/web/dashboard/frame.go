package dashboard

import (
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// frame is the overview at one moment, rendered once for all viewers. It is immutable.
type frame struct {
	Status  *api.Status
	Summary summary
	Tag     string // equal for frames that look the same, on any node
	Facts   string // like Tag, but for what is measured all the time

	events []history.Event
	silent []string          // nodes whose heartbeats have stopped, and that are not lost yet
	lists  map[string][]part // by the id of their element in the page

	mu      sync.Mutex
	updates map[updateKey][]byte
}

// part is one item of a list. The script replaces a part whose version has changed.
type part struct {
	key     string
	version string
	html    template.HTML
	data    any
}

// item is a part before it is rendered.
type item struct {
	key  string
	data any
}

// headList is the list that every page shows.
const headList = "health"

// List is the markup of one list.
func (f *frame) List(name string) template.HTML {
	var b strings.Builder
	for _, p := range f.lists[name] {
		b.WriteString(string(p.html))
	}
	return template.HTML(b.String())
}

// render sets a list. Each item is rendered by the template that has the list's name, unless the
// frame before has it already.
func (f *frame) render(name string, items []item, before *frame) {
	known := map[string]part{}
	if before != nil {
		for _, p := range before.lists[name] {
			known[p.key] = p
		}
	}
	list, seen := make([]part, 0, len(items)), map[string]bool{}
	for _, it := range items {
		if seen[it.key] {
			continue
		}
		seen[it.key] = true
		p, ok := known[it.key]
		if !ok || !reflect.DeepEqual(p.data, it.data) {
			p = renderPart(name, it)
		}
		list = append(list, p)
	}
	f.lists[name] = list
}

// renderPart adds key and version to the one element that a list's template makes.
func renderPart(name string, it item) part {
	html, err := markup(name+"-item", it.data)
	if err != nil {
		html = template.HTML("<li>" + template.HTMLEscapeString(err.Error()) + "</li>")
	}
	p := part{key: it.key, version: digest(it.key + string(html)), data: it.data}
	text := strings.TrimSpace(string(html))
	end := strings.IndexAny(text, " >")
	p.html = template.HTML(text[:end] + ` data-key="` + digest(it.key) + `" data-version="` + p.version + `"` + text[end:])
	return p
}

// seal computes the tags, once all lists are rendered. The lists of nodes and databases have measurements,
// so the nodes' states stand for them among the facts.
func (f *frame) seal(nodes []nodeCard) {
	var all, facts strings.Builder
	fmt.Fprint(&facts, nodes)
	for _, name := range slices.Sorted(maps.Keys(f.lists)) {
		for _, p := range f.lists[name] {
			if all.WriteString(p.version); name != "nodes" && name != "databases" {
				facts.WriteString(p.version)
			}
		}
	}
	f.Tag, f.Facts = digest(all.String()), digest(facts.String())
}

// update is one line of /ui/live: what turns one frame into the next.
type update struct {
	Tag     string                `json:"tag"`
	Facts   string                `json:"facts"`
	Index   uint64                `json:"index"` // of the state
	Summary summary               `json:"summary"`
	Lists   map[string]listUpdate `json:"lists,omitempty"`
}

type listUpdate struct {
	Order *[]string   `json:"order,omitempty"` // all keys, if they or their order have changed
	Parts [][3]string `json:"parts,omitempty"` // key, version and markup of what is new or has changed
}

type updateKey struct {
	from     string
	headOnly bool
}

// updateFrom is the line for a viewer who has another frame, or nil for none. Nearly all viewers
// have the same one, so the line is kept.
func (f *frame) updateFrom(old *frame, headOnly bool) []byte {
	key := updateKey{headOnly: headOnly}
	if old != nil {
		key.from = old.Tag
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if line, ok := f.updates[key]; ok {
		return line
	}
	u := update{Tag: f.Tag, Facts: f.Facts, Index: f.Status.Index, Summary: f.Summary, Lists: map[string]listUpdate{}}
	for name, list := range f.lists {
		if headOnly && name != headList {
			continue
		}
		var was []part
		if old != nil {
			was = old.lists[name]
		}
		if change := difference(was, list, old == nil); change.Order != nil || change.Parts != nil {
			u.Lists[name] = change
		}
	}
	var line strings.Builder
	enc := json.NewEncoder(&line)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(u) // strings and numbers can be encoded
	f.updates[key] = []byte(line.String())
	return f.updates[key]
}

func difference(was, is []part, unknown bool) listUpdate {
	var out listUpdate
	had := make(map[string]string, len(was))
	for _, p := range was {
		had[p.key] = p.version
	}
	for _, p := range is {
		if had[p.key] != p.version {
			out.Parts = append(out.Parts, [3]string{digest(p.key), p.version, string(p.html)})
		}
	}
	if unknown || !slices.EqualFunc(was, is, func(a, b part) bool { return a.key == b.key }) {
		order := make([]string, len(is))
		for i, p := range is {
			order[i] = digest(p.key)
		}
		out.Order = &order
	}
	return out
}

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
