package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/change/outlook"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetservice"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobservice"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/node/readdress"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/telemetry"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbservice"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbservice"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/link"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
)

// services are the daemon's features other than membership, fencing and the controller.
// Each service owns its loops and data, and lists its dependencies as fields.
type services struct {
	files        *fleetservice.Files
	jobs         *jobservice.Service
	rolls        *fleetservice.Rolls
	metrics      *metricsService
	telemetry    *telemetry.Registry
	coordination *storeService
	replication  *dbservice.Service
	sites        *link.Link
	history      *historyService
	alerts       *alertService
	quorumEvents *quorumEventService
	firewall     *lbservice.Firewall
	balancing    *lbservice.Service
	addresses    *addressService
	outlook      *outlook.Cache
	pings        *pingService
	readiness    *readinessService
	scans        *scanService
	results      *resultService
	settings     *settingsService
	ports        *portService
	readdress    *readdress.Service
	ownAddresses addressCheck
}

func (d *Daemon) local() local.Node {
	return local.Node{Name: d.name, Log: d.log, Machine: d.machine, View: d.member.View}
}

// newServices connects the services to their dependencies. startLoops starts them.
func (d *Daemon) newServices() {
	node := d.local()
	checker := func() precheck.Machine { return d.cfg.machine(d.name, d.agents.Lookup) }
	d.files = fleetservice.NewFiles(node, d.cfg.delivery(d.name), d.secret, d.Cluster, d.peer, d.proposeOnce)
	d.jobs = &jobservice.Service{
		Node: node, StateDir: d.cfg.StateDir, RunDir: d.cfg.RunDir, Secret: d.secret, Leadership: d.led.Load,
		Order: d.order, Peer: d.peer, ProposeWithRetry: d.proposeWithRetry, HoldLease: d.lease.hold,
	}
	d.rolls = &fleetservice.Rolls{
		Node: node, StateDir: d.cfg.StateDir, RunDir: d.cfg.RunDir, Cluster: d.Cluster, Leadership: d.led.Load,
		Order: d.order, Peer: d.peer, ProposeWithRetry: d.proposeWithRetry, Locks: d.locks.HeldOn, OwnsMachine: d.cfg.RunDir == DefaultConfig().RunDir,
		Settle: func(ctx context.Context, f func(*inquiry.Answers)) { ops.Settle(ctx, d, f) },
	}
	d.replication = &dbservice.Service{Node: node, Restored: d.agents.restored, Peer: d.peer, Agents: map[string]dbservice.Agent{
		"postgres": d.agents.databases, "mariadb": d.agents.mariadb, "mysql": d.agents.mysql, "redis": d.agents.redis,
	}}
	d.sites = link.New(link.Config{Node: d, Joined: node.Joined, Member: d.peer, Secret: d.secret, Postgres: d.agents.databases, Log: d.log})
	d.agents.databases.FollowSites(d.sites.Upstream)
	d.metrics = &metricsService{
		Node: node, stateDir: d.cfg.StateDir, net: d.net, lookup: d.agents.Lookup, proposeOnce: d.proposeOnce,
		publishFaults: d.publishFaults, exec: func() *executor.Executor { return d.exec }, lags: d.replication, balance: d.agents.balance,
	}
	d.coordination = &storeService{
		Node: node, past: d.machine.past, stateDir: d.cfg.StateDir, copy: d.machine.store, store: d.store, locks: d.locks,
		awaitReplay: d.awaitReplay, publishFaults: d.publishFaults, secret: d.secret,
	}
	d.history = &historyService{Node: node, past: d.machine.past, peer: d.peer}
	d.alerts = &alertService{
		Node: node, news: &d.machine.news, past: d.machine.past, version: d.cfg.Version, secret: d.secret, proposeWithRetry: d.proposeWithRetry,
		newTeller: func() *api.Teller { return api.NewTeller(d) },
	}
	d.quorumEvents = &quorumEventService{
		Node: node, past: d.machine.past, member: d.member, alerts: d.alerts, spawn: d.work.Go, takeoverFailed: d.takeoverFailed,
		proposeOnce: d.proposeOnce,
	}
	d.firewall = lbservice.NewFirewall(node, d.net, d.agents.balance, d.work.Go, d.publishFaults)
	d.balancing = &lbservice.Service{
		Node: node, Balance: d.agents.balance, Firewall: d.firewall, Peer: d.peer, ProposeOnce: d.proposeOnce,
		PublishFaults: d.publishFaults,
	}
	d.outlook = &outlook.Cache{Node: d, Guard: func(compute func()) { _ = d.machine.defects.catch("the policy engine", compute) }}
	d.addresses = &addressService{Node: node, member: d.member, vip: d.agents.vip}
	d.pings = &pingService{Node: node, setAttribute: databaseCluster{d}.SetAttribute}
	d.readiness = &readinessService{
		Node: node, checker: checker, sensitive: d.sensitive, leftAlone: d.leftAlone, regained: d.regained,
		publishFaults: d.publishFaults,
	}
	d.scans = &scanService{
		Node: node, checker: checker, secret: d.secret, mounts: d.agents.mounts, balance: d.agents.balance,
		firewall: d.firewall, borrowed: d.borrowed, leftAlone: d.leftAlone, proposeOnce: d.proposeOnce, publishFaults: d.publishFaults,
	}
	guard := commandGuard{Node: node, scans: d.scans, exec: func() *executor.Executor { return d.exec }, decision: d.Decision}
	d.rolls.Guard, d.files.Disk.Guard = guard.begin, guard.begin
	d.results = &resultService{Node: node, propose: d.Propose, scans: d.scans, balancing: d.balancing, reports: make(chan reported)}
	d.settings = &settingsService{Node: node, member: d.member, collector: d.cfg.Collector, systemd: d.agents.systemd, process: d.agents.process}
	d.readdress = &readdress.Service{Net: d.net, Member: d.member}
	d.ports = &portService{Node: node, roles: roleSource{d}}
}

var _ backend.Provider = (*Daemon)(nil)

// Services returns the services that the API uses.
func (d *Daemon) Services() backend.Services {
	return backend.Services{
		Store: d.store, Etcd: d.coordination, ZooKeeper: d.coordination, Locks: d.locks, Files: d.files, Jobs: d.jobs, Rolls: d.rolls,
		Metrics: d.metrics.gauge, Replication: d.replication, Databases: d.replication,
		Members: d, Reports: d, Audit: d, Credentials: d,
		Telemetry: d.telemetry, Sites: d.sites, Addresses: d.readdress, Clients: d.agents.vip, Outlooks: d.outlook,
	}
}

// The following methods are part of the released Go API.

// Directed asks the director of a virtual server, which may be this node, for its servers.
func (d *Daemon) Directed(ctx context.Context, node, resource string, index uint64) (*balance.Status, error) {
	return d.balancing.Directed(ctx, node, resource, index)
}

// Deliver asks a member about its files and secrets.
func (d *Daemon) Deliver(ctx context.Context, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	return d.files.Deliver(ctx, node, req)
}

// RunOutput asks a member for an attempt's output.
func (d *Daemon) RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	return d.jobs.RunOutput(ctx, node, job, token, offset)
}

// Lags are those of a database's replicas, as the primary on a node has lately measured them.
func (d *Daemon) Lags(resource, primary string) apitypes.Lags {
	return d.replication.Lags(resource, primary)
}

// RollOutput asks a member for the output of its latest command of a roll.
func (d *Daemon) RollOutput(ctx context.Context, node string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	return d.rolls.RollOutput(ctx, node, token, offset)
}

// ZooKeeper has the figures of this node's clients, for the API.
func (d *Daemon) ZooKeeper() zkserve.Stats {
	return d.coordination.ZooKeeper()
}
