package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/node/handshake"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/telemetry"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd/restore"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lock"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/builtin/reservation"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	fenceexec "github.com/holdfast-ha/holdfast/fencing/executor"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// Daemon is one node's part of the cluster, running.
type Daemon struct {
	cfg  Config
	log  logger
	name string
	id   *identity.Identity

	services
	secret secretReader

	started time.Time
	folder  stateFolder

	machine *machine
	net     *wire.Net
	traffic telemetry.Traffic
	queries queryDialer
	remote  net.Listener // for the API's callers on other nodes
	member  *membership.Member
	store   *replica.Service
	locks   *lock.Keeper
	lease   *watchdogLease
	https   *signin.Server // nil if its keys could not be made

	pendingOff      atomic.Pointer[pendingOff]
	takeoverFailure atomic.Pointer[failure] // the latest one
	fencesAnother   atomic.Bool

	agents         *agentSet
	exec           *executor.Executor
	standalone     *standaloneDriver
	fenceExec      *fenceexec.Executor
	unmanagedCache unmanagedCache
	publishing     sync.Mutex                              // held while this node's faults are written to the log
	sensitive      func(params map[string]string) []string // finds the values that stay out of the log
	failedLogins   foundFaults                             // at fence devices
	lostDisks      sync.Map                                // whether each SBD disk is lost, by path
	stall          stall
	logWaits       logWaits
	fenceLock      *os.File

	decision         atomic.Pointer[control.Decision]
	deciding         sync.Mutex                       // held during a step of the controller
	led              atomic.Pointer[local.Leadership] // nil while this node does not control
	afterCrash       atomic.Bool                      // the daemon before this one did not end by itself; until the first join
	pauses           atomic.Pointer[crashLoops]       // of resources that keep failing; nil if there are none
	leaving          atomic.Bool
	newKeys          bool          // this daemon uses new keys that may not be in force yet, see rekey.go
	otherKeys        chan struct{} // one value: restart with the other key pair
	keysSettled      chan struct{} // one value: there is one key pair, and Rekey may begin
	keySwitches      int           // restarts with the other pair since then; used only by runKeys while it runs
	rejoin           chan struct{} // one value: restart as the next incarnation
	dissolved        chan struct{} // one value: the cluster's last member left
	work             sync.WaitGroup
	retire           chan bool // one value, for runSelfFencing: the daemon is ending; true if no resource runs here
	unwatched        atomic.Pointer[selfFencingFault]
	selfFencingEnded chan struct{} // closed when runSelfFencing has ended
	promises         uint64        // watchdog promises made so far; used only by runSelfFencing
}

// Run runs the daemon until ctx ends or a fatal error occurs. ready is called when this node
// has a view of the cluster. When ctx ends, the node drains first if it can.
func Run(ctx context.Context, cfg Config, ready func()) error {
	ready = sync.OnceFunc(ready)
	for newKeys, switches := true, 0; ; {
		d, err := start(ctx, cfg, newKeys)
		if noteStart(ctx, cfg, err); err != nil {
			return err
		}
		d.keySwitches = switches
		err = d.run(ctx, ready)
		noteStart(ctx, cfg, nil) // a second daemon may have failed beside this one
		if ctx.Err() == nil && errors.Is(err, errOtherKeys) {
			newKeys, switches = !d.newKeys, d.keySwitches+1
			continue
		}
		if ctx.Err() == nil && errors.Is(err, errRejoin) {
			continue
		}
		// This node's log has diverged from the cluster's and was set aside. The next daemon adopts
		// the running resources, as after any restart.
		var s *core.StartOver
		if ctx.Err() != nil || !errors.As(err, &s) {
			return err
		}
		cfg.Logger.Warn("this node is discarding its copy of the cluster log and will resynchronize from the other nodes", "reason", s.Why)
	}
}

// start opens everything and joins nothing yet.
func start(ctx context.Context, cfg Config, newKeys bool) (*Daemon, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if err := lockMemory(); err != nil {
		cfg.Logger.Info("cannot lock the daemon's memory, so it may be swapped out", "reason", err)
	}
	if err := os.MkdirAll(cfg.RunDir, 0o755); err != nil {
		return nil, fmt.Errorf("runtime directory: %w", err)
	}
	id, newKeys, err := loadKeys(cfg.StateDir, newKeys)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(cfg.secretsDir(), 0o700); err != nil { // where people are told to put secrets
		return nil, fmt.Errorf("secrets directory: %w", err)
	}
	d := &Daemon{cfg: cfg, newKeys: newKeys, otherKeys: make(chan struct{}, 1), keysSettled: make(chan struct{}, 1), log: cfg.Logger, id: id, name: id.Node(), machine: newMachine(cfg.Logger), secret: cfg.secret, rejoin: make(chan struct{}, 1), dissolved: make(chan struct{}, 1), retire: make(chan bool, 1), selfFencingEnded: make(chan struct{})}
	if d.folder, err = noteStateFolder(cfg.StateDir); err != nil {
		d.log.Debug("cannot watch the state directory", "error", err)
	}
	member, err := d.startHeartbeats()
	if err != nil {
		return nil, err
	}
	defer bridgeWatchdog(ctx, d, member)()
	if err = d.clearDeparture(ctx); err == nil {
		err = d.open(ctx, member)
	}
	if err != nil {
		member.Voice.Close()
		return nil, errors.Join(err, d.net.Close())
	}
	return d, nil
}

// installCallbacks puts the commands that agents call where they look for them.
func installCallbacks(cfg Config) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot find the path of this executable: %w", err)
	}
	if err := callback.Install(cfg.callbacks(), program); err != nil {
		return err
	}
	if cfg.RunDir == DefaultConfig().RunDir { // the machine's own daemon, and no lab or test
		if err := callback.InstallFixed("/", program); err != nil {
			cfg.Logger.Info("agents that call cluster commands by absolute path will not find them", "error", err)
		}
	}
	return nil
}

// open opens everything but the network, which is already sending heartbeats.
func (d *Daemon) open(ctx context.Context, member membership.Config) error {
	cfg, err := d.cfg, installCallbacks(d.cfg)
	if err != nil {
		return err
	}
	if d.agents, err = newAgentSet(cfg); err != nil {
		return err
	}
	if d.fenceLock, err = fenceLock(cfg.RunDir); err != nil {
		return errors.Join(err, d.agents.Close())
	}
	d.agents.balance.Resume()
	d.agents.stonith.run.Programs.Held = d.fenceLock
	d.agents.stonith.run.Devices[watchdogonly.Name] = watchdogonly.Device{Watched: d.promiseOf, CanArm: d.canArm}
	d.agents.stonith.run.Devices[slots.Name] = slots.Device{Starting: new(func() bool { return len(d.awaited()) > 0 })}
	d.agents.stonith.run.Devices[reservation.Name] = reservation.Device{Self: func() (string, uint64) { return d.name, d.member.View().Boot }}
	d.agents.restored = restore.New(d.name, filepath.Join(cfg.StateDir, "drbd.json"), drbdHost{databaseCluster{d}, map[string]*api.Client{}})
	if d.machine.past, err = history.Open(historyDir(cfg.StateDir), d.log.Named("history")); err != nil {
		return errors.Join(fmt.Errorf("history: %w", err), d.agents.Close())
	}
	if err := d.openMembership(ctx, member); err != nil {
		return errors.Join(err, d.agents.Close())
	}
	d.started = time.Now()
	d.sensitive = d.sensitiveValues()
	d.newServices()
	d.coordination.newServers()
	d.coordination.etcd.DaemonMetrics = d.telemetry.Etcd()
	d.fenceExec = fenceexec.New(fenceexec.Config{
		Agents: discreetAgents{d.agents.stonith.run, func() []string { return d.fenceSecrets(d.sensitive) }}, Devices: d.device, Unusable: d.lacksSecret,
		Clock: fenceexec.SystemClock{}, Log: d.log.Named("fencing"),
	})
	d.agents.databases.Join(databaseCluster{d})
	d.agents.vip.Join(func() []netip.Addr { return otherAddresses(d.local()) })
	d.agents.vip.StandsBy(func(resource string) bool { return isBackup(d.local(), resource) })
	d.agents.mariadb.Join(databaseCluster{d})
	d.agents.mysql.Join(databaseCluster{d})
	d.agents.redis.Join(databaseCluster{d})
	d.agents.track.Join(trackCluster{databaseCluster{d}})
	d.logWaits.barrier = d.member.Barrier
	execution := executor.Config{
		Node: d.name, Incarnation: d.member.View().Incarnation, Agents: d.executorAgent, Report: d.results.report, Sensitive: d.sensitive,
		Regained: d.regained, FoundAside: d.scans.foundAside, Names: cfg.nameServers(), LeftAlone: d.leftAlone,
		RuledOut: func(resource string) bool { return ruledOut(d.local(), resource) },
		Admit:    d.lease.admit, Log: &d.logWaits, Secret: d.secret, CheckFromPeer: d.checkFromPeer, RunDir: startedDir(cfg.RunDir), Logger: d.log.Named("executor"),
	}
	d.exec, d.standalone = executor.New(execution), d.newStandaloneDriver(execution)
	return nil
}

// endOrphans kills resource agents that an earlier daemon left running. A start that finished
// after this daemon's probe would leave a resource running unnoticed, so the node does not join
// before they are gone. The node's addresses are bound first: a second daemon fails there,
// before it can kill the agents of the running one.
func (d *Daemon) endOrphans(ctx context.Context) error {
	ended, err := d.agents.ocf.EndOrphans(ctx, d.name)
	if err != nil {
		return fmt.Errorf("an agent started by a previous daemon has not exited: kill it, or reboot this machine: %w", err)
	}
	for _, what := range ended {
		d.log.Warn("killed unfinished operations of a previous daemon", "agent", what)
	}
	return nil
}

// startHeartbeats binds the node's addresses and starts sending heartbeats. It precedes all slow work,
// because a node that is silent for too long is fenced.
func (d *Daemon) startHeartbeats() (cfg membership.Config, err error) {
	dir := MembershipDir(d.cfg.StateDir)
	self, err := membership.Self(dir)
	if err != nil {
		return cfg, err
	}
	if err := checkMachine(dir); err != nil {
		return cfg, err
	}
	life, err := membership.CountStart(dir, d.cfg.RunDir)
	if err != nil {
		return cfg, err
	}
	d.net, err = wire.Listen(wire.Config{
		Self: self, Identity: d.id, Boot: life.Boot, Incarnation: life.Incarnation, Logger: d.log.Named("wire"),
	})
	if err != nil {
		return cfg, err
	}
	d.queries = queryDialer{d.net, handshake.NewLimiter()}
	d.remote = d.net.Listener("http/1.1") // early callers wait until the API is served
	cfg = membership.DefaultConfig()
	cfg.Dir, cfg.RunDir, cfg.Name, cfg.Life = dir, d.cfg.RunDir, d.name, life
	cfg.Transport, cfg.App, cfg.Logger = countingTransport{d.net, &d.traffic}, d.machine, d.log.Named("membership")
	cfg.Timing.AwaitFormerVoters = true
	if cfg.Voice, err = membership.Speak(cfg); err != nil {
		return cfg, errors.Join(err, d.net.Close())
	}
	return cfg, nil
}

// openMembership opens the log.
func (d *Daemon) openMembership(ctx context.Context, cfg membership.Config) (err error) {
	if err := d.endOrphans(ctx); err != nil {
		return err
	}
	d.telemetry = telemetry.New(d.machine.past)
	d.telemetry.ExportTraffic(&d.traffic)
	cfg.Latency, cfg.Sizer = d.telemetry, state.EntrySizer{}
	if d.member, err = membership.Open(ctx, cfg); err != nil {
		return err
	}
	d.store = replica.NewService(d.machine.store, d.member, d.machine.State)
	d.store.ObserveRequest = d.telemetry.ObserveStoreRequest
	d.locks = lock.NewKeeper(d.store, d.machine.State, d.name, d.member.View().Boot, d.departs, d.log.Named("locks"))
	d.lease = d.newLease()
	d.locks.Admit = d.lease.hold
	d.net.HandleJoins(d.admit)
	return nil
}

// run starts the loops, waits for a reason to end, and shuts down.
func (d *Daemon) run(ctx context.Context, ready func()) error {
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	d.jobs.Runs, d.metrics.gauge = d.jobs.NewRunner(), d.metrics.newGauge()
	servers, err := d.serve(life)
	if err != nil {
		end()
		d.jobs.Runs.Close()
		return errors.Join(err, d.close())
	}
	defer d.markRunning()()
	d.startLoops(life, ready)
	idle := false
	select {
	case <-ctx.Done():
		if !d.restarts() {
			idle = d.leave()
		}
	case <-d.followShutdown(life):
		idle = d.leave()
	case <-d.otherKeys:
		err = errOtherKeys
	case <-d.rejoin:
		err = errRejoin
	case <-d.dissolved:
		err = core.ErrRemoved
	case <-d.member.Done():
		err = d.member.Err()
	}
	removed := errors.Is(err, core.ErrRemoved)
	if removed {
		err = nil
		d.standalone.leave()
		d.locks.EndAll() // the others have freed them
		d.jobs.EndRuns(d.name + " was removed from the cluster")
	}
	d.endSelfFencing(idle || removed)
	if idle && !removed {
		d.markDeparture()
	}
	end()
	servers()
	err = errors.Join(err, d.close())
	if removed {
		err = errors.Join(err, d.forgetCluster())
	}
	return err
}

// startLoops starts most loops only after the log is replayed. Until then the state passes through
// old configurations, on which nothing may act.
func (d *Daemon) startLoops(ctx context.Context, ready func()) {
	start := func(loops ...func(context.Context)) {
		for _, loop := range loops {
			d.work.Go(func() { d.machine.defects.supervise(ctx, loop) })
		}
	}
	d.work.Go(func() { d.telemetry.CountMemberEvents(ctx, d.member.Events()) })
	d.work.Go(func() { d.runSelfFencing(ctx) }) // not supervised: a daemon must not outlive the loop that keeps its promise
	start(d.runNotify, d.runRepairs, d.machine.past.Run, d.coordination.run, d.readdress.Serve)
	ready()
	if !d.awaitReplay(ctx) {
		return
	}
	d.machine.changes.Notify() // self-fencing follows the state from now on
	start(
		d.runController, d.runJoin, d.runExecutor, d.results.run, d.runFenceLoop, d.excuseDeparted, d.runFenceTests, d.settings.run, d.alerts.run, d.runKeys,
		d.history.run, d.quorumEvents.run, d.runLinkFaults, d.scans.run, d.readiness.run, d.firewall.Run, d.balancing.Join, d.addresses.announceAfterSplits,
		d.addresses.announceAfterDoubts, d.runFenceLogins, d.pings.run, databaseCluster{d}.reportDRBD, d.watchDRBDRestores, d.jobs.RunScheduler, d.jobs.RunRunner, d.rolls.Run, d.files.Run,
		d.standalone.run, d.followWitness, d.shareClients, d.replication.Run, d.sites.Run, d.metrics.run, d.runFenceMetadata, d.coordination.runReserve, d.coordination.checkCertificates,
	)
}

func (d *Daemon) close() error {
	d.exec.Close()
	d.work.Wait()
	err := d.member.Close()
	if d.leaving.Load() && d.left() { // a member that is silent for so long would be fenced
		d.agents.balance.AwaitHandOvers()
	}
	return errors.Join(err, d.agents.Close(), d.fenceLock.Close())
}

// runExecutor hands each new state to the executor.
func (d *Daemon) runExecutor(ctx context.Context) {
	for {
		changed := d.machine.Changed()
		borrowed := d.standalone.latest.Load().Borrowed // before the state, which is then at least as new
		d.exec.Sync(borrowed.Hide(d.machine.State()))
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

// serve opens the control socket, the API for other nodes, and HTTPS for people.
func (d *Daemon) serve(ctx context.Context) (stop func(), err error) {
	local, err := api.ListenLocal(d.cfg.SocketPath())
	if err != nil {
		return nil, err
	}
	server := api.NewServer(d, d.log.Named("api"))
	closePages := d.servePeople(ctx, server)
	d.work.Go(func() { d.ports.run(ctx, server) })
	for _, l := range []net.Listener{local, d.remote} {
		d.work.Go(func() {
			if err := server.Serve(l); err != nil && ctx.Err() == nil {
				d.log.Error("the API server has stopped", "error", err)
			}
		})
	}
	return func() {
		wait, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		closePages()
		_ = server.Shutdown(wait) // requests that are still running are dropped
	}, nil
}
