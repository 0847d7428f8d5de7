package api

import (
	"bytes"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// InProcess makes a client that calls this server within the process, as the person in each
// call's context (see [WithPerson]) and with that person's rights. It hands over a stream only
// once that has ended.
func (s *Server) InProcess() *Client {
	return &Client{socket: s.self, advice: "nobody answers on node %s", http: &http.Client{Transport: inProcess{s.Handler()}}}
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
func (f Feed) Status() *apitypes.Status { return f.server.status(time.Now()) }

// Cluster is the answer to GET /v1/cluster. It costs far less than a status.
func (f Feed) Cluster() apitypes.Cluster { return f.server.backend.Cluster() }

// Events are the newest events, the oldest first, without the texts of configurations.
func (f Feed) Events(limit int) ([]history.Event, error) {
	events, err := f.server.backend.Past().Select(history.Query{Limit: limit})
	for i := range events {
		events[i].Version = nil
	}
	return events, err
}
