package api

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbops"
)

// Metrics is the cluster as the daemon sees it, and the figures of its own node, in the text format of Prometheus.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	lines, err := list[string](ctx, c, http.MethodGet, "metrics", nil)
	if err == nil {
		return []byte(strings.Join(lines, "\n") + "\n"), nil
	} else if apitypes.AsError(err).Kind == NoSuch {
		return c.legacyMetrics(ctx)
	}
	return nil, err
}

// legacyMetrics derives the gauges from the status of a daemon of release 0.3 or older.
func (c *Client) legacyMetrics(ctx context.Context) ([]byte, error) {
	st, err := c.Status(ctx)
	if err == nil && len(st.VirtualServers) > 0 { // only directors know the connections
		st.VirtualServers, err = c.VirtualServers(ctx, "")
	}
	if err != nil {
		return nil, err
	}
	own, err := c.LatestFigures(ctx, st.Node)
	if err != nil && apitypes.AsError(err).Kind == NoSuch { // an older daemon
		return st.Metrics(), nil
	} else if err != nil {
		return nil, err
	}
	return append(st.Metrics(), apitypes.FigureMetrics(own.Nodes)...), nil
}

// scrapeAge is how long the daemon repeats its metrics. Anybody may ask for them, and must not keep it busy.
const scrapeAge = time.Second

// Scrapes serves the same at /metrics, without a login.
func (s *Server) Scrapes() http.Handler {
	var mu sync.Mutex
	var text []byte
	var made time.Time
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		if time.Since(made) > scrapeAge {
			text, made = s.metrics(context.WithoutCancel(r.Context())), time.Now()
		}
		current := text
		mu.Unlock()
		w.Header().Set("Content-Type", MetricsType)
		_, _ = w.Write(current) // the reader went away
	})
	return mux
}

func (s *Server) getMetrics(r *http.Request) (any, error) {
	return strings.Split(strings.TrimSpace(string(s.metrics(r.Context()))), "\n"), nil
}

func (s *Server) metrics(ctx context.Context) []byte {
	st := *s.Feed().Status()
	if len(st.VirtualServers) > 0 {
		if counted, err := lbops.VirtualServers((&ops.Request{Service: s.ops, Ctx: ctx}), ""); err == nil {
			st.VirtualServers = counted
		}
	}
	text := st.Metrics()
	if m := backend.ServicesOf(s.backend).Metrics; m != nil {
		text = append(text, apitypes.FigureMetrics(m.Latest(ctx, []string{s.self}).Nodes)...)
	}
	if t := backend.ServicesOf(s.backend).Telemetry; t != nil {
		counters, err := t.Scrape(&st)
		if err != nil {
			s.log.Warn("some Prometheus counters could not be updated", "error", err)
		}
		text = append(text, counters...)
	}
	return text
}
