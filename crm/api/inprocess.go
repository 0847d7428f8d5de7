package api

import (
	"bytes"
	"io"
	"net/http"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// InProcess makes a client that calls this server within the process, as the person in each
// call's context (see [WithPerson]) and with that person's rights. It hands over a stream only
// once that has ended.
func (s *Server) InProcess() *Client {
	return &Client{socket: s.self, advice: "no answer from node %s", http: &http.Client{Transport: inProcess{s.Handler()}}}
}

type inProcess struct{ handler http.Handler }

func (t inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := &recorded{header: http.Header{}, status: http.StatusOK}
	t.handler.ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Status: http.StatusText(w.status), Header: w.header, Body: io.NopCloser(&w.Buffer), Request: r}, nil
}

type recorded struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *recorded) Header() http.Header { return w.header }

func (w *recorded) WriteHeader(status int) { w.status = status }

func (w *recorded) Flush() {}

// Feed is what a display within the daemon reads once for all its viewers. It checks no rights:
// the display asks [Server.RightsOf] for each viewer.
type Feed struct{ server *Server }

// Feed returns the feed of this server.
func (s *Server) Feed() Feed { return Feed{s} }

// Changed is closed when the status may have changed.
func (f Feed) Changed() <-chan struct{} { return f.server.backend.Changed() }

// Status is the answer to GET /v1/status.
func (f Feed) Status() *Status { return f.server.health.Status(f.server.backend, time.Now()) }

// Cluster is the answer to GET /v1/cluster. It costs far less than a status.
func (f Feed) Cluster() Cluster { return f.server.backend.Cluster() }

// Events are the newest events, the oldest first, without the texts of configurations.
func (f Feed) Events(limit int) ([]history.Event, error) {
	events, err := f.server.backend.Past().Select(history.Query{Limit: limit})
	for i := range events {
		events[i].Version = nil
	}
	return events, err
}

// Holders are the primitives that put an address on a node.
func (f Feed) Holders(address netip.Addr) []string { return f.server.ops.Holders(address) }

// Permits makes a client like [Server.InProcess] whose calls do nothing. Each returns the refusal
// that the person would get for lack of rights, or else an empty answer. The audit does not record them.
func (s *Server) Permits() *Client {
	mux := http.NewServeMux()
	for _, r := range s.table() {
		r.rationed = false
		mux.HandleFunc(r.pattern, func(w http.ResponseWriter, req *http.Request) {
			if _, err := s.permit(r, req); err != nil {
				e := apitypes.AsError(err)
				send(w, e.Kind.Status(), e)
				return
			}
			send(w, http.StatusOK, struct{}{})
		})
	}
	c := s.InProcess()
	c.http.Transport = inProcess{mux}
	return c
}
