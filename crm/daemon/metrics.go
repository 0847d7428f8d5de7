package daemon

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"golang.org/x/net/netutil"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// runMetrics answers Prometheus on the configured port.
func (d *Daemon) runMetrics(ctx context.Context, server *api.Server) {
	ports := func() []int {
		return slices.DeleteFunc([]int{d.machine.State().Config.Cluster.MetricsPort}, func(port int) bool { return port == 0 })
	}
	listen := func(port int) (func(context.Context), error) {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort("", strconv.Itoa(port)))
		return func(ctx context.Context) {
			scraped := &http.Server{Handler: server.Scrapes(), ReadTimeout: 5 * time.Second, WriteTimeout: 30 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 8 << 10}
			context.AfterFunc(ctx, func() { _ = scraped.Close() }) // Prometheus tries again
			if err := scraped.Serve(netutil.LimitListener(l, maxScrapers)); !errors.Is(err, http.ErrServerClosed) {
				d.log.Error("Prometheus gets no answer any more", "error", err)
			}
		}, err
	}
	keepListening(ctx, &d.machine.changes, ports, listen, func(failed []unopened[int]) {
		if len(failed) > 0 && failed[0].first {
			d.log.Error("Prometheus gets no answer", "error", failed[0].err)
		}
	})
}

// maxScrapers bounds the descriptors that callers without a login can take from the daemon.
const maxScrapers = 32
