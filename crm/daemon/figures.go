package daemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/handshake"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics/collect"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics/service"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbservice"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
	"github.com/holdfast-ha/holdfast/policy"
)

// Figures are the measurements of all members.
func (d *Daemon) Figures() backend.Figures { return d.metrics.gauge }

// metricsService measures this node and reports full disks and sustained pressure.
type metricsService struct {
	local.Node
	stateDir      string
	net           *wire.Net
	lookup        func(agents.Spec) (agents.Agent, error)
	proposeOnce   local.ProposeFunc
	publishFaults func(context.Context)
	exec          func() *executor.Executor
	lags          *dbservice.Service
	balance       *balance.Agent

	gauge    *service.Gauge // set before the API is served
	strained foundFaults
}

func (s *metricsService) newGauge() *service.Gauge {
	return service.New(s.Name, filepath.Join(s.stateDir, "figures"), gaugeCluster{s.Node, queryDialer{s.net, handshake.NewLimiter()}}, s.Log.Named("metrics"))
}

// run measures this node.
func (s *metricsService) run(ctx context.Context) {
	m, err := collect.New("/")
	if err != nil {
		s.Log.Warn("this node is not collecting metrics", "error", err)
		return
	}
	defer m.Close()
	frames := make(chan metrics.Frame, 1)
	var strains sync.WaitGroup
	defer strains.Wait()
	strains.Go(func() { s.reportStrains(ctx, frames) })
	var running []collect.Resource
	var asOf uint64
	s.gauge.Run(ctx, s.net.Listener(service.Protocol), func(now time.Duration) []metrics.Subject {
		if st := s.Machine.State(); st.Index != asOf {
			running, asOf = s.measurable(st), st.Index
		}
		return m.Measure(now, running)
	}, frames)
}

// withMainProcess is an agent that knows the process of a resource.
type withMainProcess interface{ MainProcess(agents.Request) int }

// measurable are the resources on this node whose processes can be told from others.
func (s *metricsService) measurable(st *state.State) (out []collect.Resource) {
	runs, specs := s.exec().Started(), map[string]agents.Spec{}
	state.EachResource(st.Config.Policy, func(r *policy.Resource) { specs[r.ID] = static.Agent(r, st.Config.Policy) })
	for _, name := range mapkeys.Sorted(runs) {
		r, params := collect.Resource{Name: state.BaseName(name)}, runs[name].Params
		spec := specs[r.Name]
		agent, _ := s.lookup(spec) // an unknown one has no processes
		if a, ok := agent.(withMainProcess); ok {
			r.Main = func() int { return a.MainProcess(agents.Request{Resource: name, Params: params}) }
		} else if spec.Class == "systemd" || spec.Class == "service" {
			r.Unit, _ = systemd.UnitName(spec.Type) // a wrong name has never started
		} else if file := cmp.Or(params["pidfile"], params["pid_file"], params["pid"]); filepath.IsAbs(file) {
			r.Main = func() int { return pidIn(file) }
		}
		if trait.Database.Has(spec.Class, spec.Type) {
			r.Report = s.reportLag
		} else if trait.Balancer.Has(spec.Class, spec.Type) {
			r.Report = s.reportConnections
		}
		if (r.Main != nil || r.Unit != "" || r.Report != nil) && (len(out) == 0 || out[len(out)-1].Name != r.Name) {
			out = append(out, r)
		}
	}
	return out
}

// reportLag adds the lag of the local replica, as measured by its primary.
func (s *metricsService) reportLag(database *metrics.Subject) {
	st := s.Machine.State()
	r := state.FindResource(st.Config.Policy, database.Name)
	if !db.KeepsRecord(r) {
		return
	}
	if lag, known := s.lags.Lags(r.ID, db.ReadReplication(st, r).Primary)[s.Name]; known {
		database.Set(metrics.ResourceLag, lag.Seconds)
		database.Set(metrics.ResourceLagBytes, float64(lag.Bytes))
	}
}

// reportConnections adds the open connections of a virtual server that this node directs.
func (s *metricsService) reportConnections(virtualServer *metrics.Subject) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if status, err := s.balance.Status(ctx, virtualServer.Name); err == nil {
		open := 0
		for _, server := range status.Servers {
			open += server.Connections
		}
		virtualServer.Set(metrics.ResourceConnections, float64(open))
	}
}

// pidIn is the number in the first line of a file, or 0.
func pidIn(file string) int {
	f, err := os.Open(file)
	if err != nil {
		return 0
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 32))
	line, _, _ := strings.Cut(string(text), "\n")
	pid, _ := strconv.Atoi(strings.TrimSpace(line))
	return pid
}

// gaugeCluster is the cluster without its witnesses.
type gaugeCluster struct {
	local.Node
	queryDialer
}

// figuresFormat is the log format of the first version that measures.
const figuresFormat = 9

// Members implements gauge.Cluster.
func (c gaugeCluster) Members() (out []service.Member) {
	v := c.View()
	for _, m := range v.Members {
		if !m.Witness {
			out = append(out, service.Member{Name: m.Name, Up: m.ID == v.Self || m.State == core.Up, Older: m.Format != 0 && m.Format < figuresFormat})
		}
	}
	return out
}

// Dial implements gauge.Cluster.
func (c gaugeCluster) Dial(ctx context.Context, node string) (net.Conn, error) {
	return c.dial(ctx, c.View().Named(node), service.Protocol)
}

// Caller implements gauge.Cluster.
func (c gaugeCluster) Caller(conn net.Conn) string {
	hash, err := identity.CertHashOf(conn.(*tls.Conn).ConnectionState())
	peer, _ := c.net.PeerByCert(hash)
	if m := c.View().Named(peer.Name); err == nil && m.ID == peer.ID && !m.Witness {
		return m.Name
	}
	return ""
}

// Parts implements gauge.Cluster. A resource that has been deleted may still have figures.
func (c gaugeCluster) Parts(resource string) []string {
	if r := state.FindResource(c.Machine.State().Config.Policy, resource); r != nil {
		return mapkeys.Sorted(state.Descendants(r))
	}
	return []string{resource}
}
