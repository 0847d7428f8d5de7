package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"golang.org/x/net/netutil"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/healthport"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// httpPort is a port of the cluster block, at which each node answers without a login.
type httpPort struct {
	argument string
	number   int
}

// maxScrapers bounds the descriptors that Prometheus' port can take from the daemon.
const maxScrapers = 32

// portService serves the health and metrics ports.
type portService struct {
	local.Node
	roles healthport.Node

	unopened foundFaults
}

// run answers load balancers and Prometheus.
func (s *portService) run(ctx context.Context, server *api.Server) {
	const health, metrics = "health-port", "metrics-port"
	ports := func() []httpPort {
		c := &s.Machine.State().Config.Cluster
		return slices.DeleteFunc([]httpPort{{health, c.HealthPort}, {metrics, c.MetricsPort}}, func(p httpPort) bool { return p.number == 0 })
	}
	listen := func(p httpPort) (func(context.Context), error) {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort("", strconv.Itoa(p.number)))
		web := &http.Server{Handler: healthport.Handler(s.roles), ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 8 << 10}
		if p.argument == metrics {
			l, web.Handler, web.WriteTimeout = netutil.LimitListener(l, maxScrapers), server.Scrapes(), 30*time.Second
		}
		return func(ctx context.Context) {
			context.AfterFunc(ctx, func() { _ = web.Close() }) // both kinds of caller try again
			if err := web.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				s.Log.Error("an HTTP listener has stopped", "which", p.argument, "error", err)
			}
		}, err
	}
	keepListening(ctx, s.Machine, ports, listen, func(failed []unopened[httpPort]) {
		s.unopened.Store(new(fault.List(lists.Map(failed, s.portNotOpen))))
	})
}

// portNotOpen is the fault for a port that can not be opened. It is logged when it is new.
func (s *portService) portNotOpen(u unopened[httpPort]) fault.Fault {
	if u.first {
		s.Log.Error("cannot open a port", "which", u.at.argument, "error", u.err)
	}
	return fault.Fault{Code: fault.PortUnopened, Object: u.at.argument, Text: fmt.Sprintf("its %s cannot be opened (%v): configure another port", u.at.argument, u.err)}
}
