package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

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

func (s *newsStream) write(lines []apitypes.News) error {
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

// Events calls tell with each event and notice, until ctx or the daemon ends or tell returns an
// error. To go on after a break, call it again with the last cursor. A daemon that is silent for
// three times as long as it may be counts as a break.
func (c *Client) Events(ctx context.Context, q apitypes.EventsQuery, tell func(*apitypes.News) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(3*eventsAlive, cancel)
	defer silence.Stop()
	v := url.Values{"after": {q.After}, "node": {q.Node}, "resource": {q.Resource}}
	return each(ctx, c, "events?"+v.Encode(), func(n *apitypes.News) error {
		silence.Stop() // a slow reader is no silent daemon
		defer silence.Reset(3 * eventsAlive)
		return tell(n)
	})
}
