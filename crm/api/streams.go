package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// getWait streams what becomes of the change at ?index=, until nothing is left
// to do for it or ?timeout= has passed. ?object= names what the change was
// about: its operations are waited for even when they were under way before.
func (s *Server) getWait(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	index, err := strconv.ParseUint(q.Get("index"), 10, 64)
	if err != nil {
		s.fail(w, r, apitypes.Errorf(BadRequest, "specify the change to wait for: /v1/wait?index=N"))
		return
	}
	limit := maxWait
	if text := q.Get("timeout"); text != "" {
		if limit, err = time.ParseDuration(text); err != nil || limit <= 0 || limit > maxWait {
			s.fail(w, r, apitypes.Errorf(BadRequest, "timeout=%s is not a duration such as 90s", text))
			return
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	out := newStream(w)
	s.ops.Wait(ctx, index, q.Get("object"), func(e Event) error { return out.write(e) })
}

// watchPause is the shortest time between two documents of a watch, and
// watchRefresh the longest.
const (
	watchPause   = 200 * time.Millisecond
	watchRefresh = 15 * time.Second
)

// getWatch streams the status as NDJSON: at once, unless the client has it
// already (?index=), and then on each change.
func (s *Server) getWatch(w http.ResponseWriter, r *http.Request) {
	seen, _ := strconv.ParseUint(r.URL.Query().Get("index"), 10, 64)
	out := newStream(w)
	refresh := time.NewTicker(watchRefresh)
	defer refresh.Stop()
	pause := time.NewTimer(0)
	defer pause.Stop()
	first := true
	for {
		select { // the bounded rate
		case <-pause.C:
		case <-r.Context().Done():
			return
		case <-s.ended:
			return
		}
		changed := s.backend.Changed()
		if st := s.Feed().Status(); !first || st.Index > seen {
			if out.write(st) != nil {
				return
			}
		}
		first = false
		select {
		case <-changed:
		case <-refresh.C:
		case <-r.Context().Done():
			return
		case <-s.ended:
			return
		}
		pause.Reset(watchPause)
	}
}

// stream writes one JSON value per line and sends each at once.
type stream struct {
	enc     *json.Encoder
	control *http.ResponseController
}

func newStream(w http.ResponseWriter) *stream {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusOK)
	return &stream{enc: json.NewEncoder(w), control: http.NewResponseController(w)}
}

// write gives up on a client that does not read for a while.
func (s *stream) write(v any) error {
	_ = s.control.SetWriteDeadline(time.Now().Add(writeLimit)) // a writer without deadlines waits
	if err := s.enc.Encode(v); err != nil {
		return err
	}
	return s.control.Flush()
}

// getEvents streams the events after a cursor, or from now on.
func (s *Server) getEvents(w http.ResponseWriter, r *http.Request) {
	v := r.URL.Query()
	for _, name := range mapkeys.Sorted(v) {
		if !slices.Contains([]string{"after", "node", "resource"}, name) {
			s.fail(w, r, apitypes.Errorf(BadRequest, "unknown query parameter %q: /v1/events takes after, node and resource", name))
			return
		}
	}
	feed, err := s.teller.Follow(r.Context(), EventsQuery{After: cmp.Or(r.Header.Get("Last-Event-ID"), v.Get("after")), Node: v.Get("node"), Resource: v.Get("resource")})
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if out := newNewsStream(w, r); r.Method != http.MethodHead {
		feed.Run(r.Context(), s.ended, out.write)
	}
}

// writeLimit is how long a client may leave a stream unread.
const writeLimit = 30 * time.Second

// newsStream writes news as lines of JSON, or as server-sent events if the client accepts those.
type newsStream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	sse     bool
}

func newNewsStream(w http.ResponseWriter, r *http.Request) *newsStream {
	s := &newsStream{w: w, control: http.NewResponseController(w), sse: strings.Contains(r.Header.Get("Accept"), "text/event-stream")}
	w.Header().Set("Content-Type", "application/x-ndjson")
	if s.sse {
		w.Header().Set("Content-Type", "text/event-stream")
	}
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusOK)
	return s
}

func (s *newsStream) write(lines []News) error {
	for _, n := range lines {
		data, err := json.Marshal(n)
		if err != nil {
			return err
		}
		_ = s.control.SetWriteDeadline(time.Now().Add(writeLimit)) // a writer without deadlines waits
		switch {
		case !s.sse:
			_, err = s.w.Write(append(data, '\n'))
		case n.Notice != "":
			_, err = fmt.Fprintf(s.w, "event: notice\nid: %s\ndata: %s\n\n", n.Cursor, data)
		default:
			_, err = fmt.Fprintf(s.w, "id: %s\ndata: %s\n\n", n.Cursor, data)
		}
		if err != nil {
			return err
		}
	}
	return s.control.Flush()
}
