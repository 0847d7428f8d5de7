package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/lsb"
	"github.com/holdfast-ha/holdfast/agents/mariadb"
	"github.com/holdfast-ha/holdfast/agents/ocf"
	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/agents/process"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/agents/vip"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd/restore"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// agentSet is every agent that this node has.
type agentSet struct {
	registry.Set
	stonith   *fenceDevice
	ocf       *ocf.Agent
	systemd   *systemd.Agent
	vip       *vip.Agent
	process   *process.Agent
	databases *postgres.Agent
	mariadb   *mariadb.Agent
	mysql     *registry.DatabaseAgent
	redis     *registry.DatabaseAgent
	balance   *balance.Agent
	mounts    *filesystem.Agent
	track     *registry.TrackAgent
	restored  *restore.Guard // of DRBD volumes; nil without a daemon
}

// MachineAgents returns this machine's agents, for use without a daemon. Close the result after
// use.
type MachineAgents interface {
	api.AgentSource
	io.Closer
}

// Agents finds the agents of this machine.
func Agents(cfg Config) (MachineAgents, error) { return newAgentSet(cfg) }

// newAgentSet creates the agents. A class that can not work on this machine is included, and
// reports that when it is used.
func newAgentSet(cfg Config) (*agentSet, error) {
	proc, err := process.New(filepath.Join(cfg.RunDir, "processes"), cfg.Logger)
	if err != nil {
		return nil, err
	}
	proc.LogTo(filepath.Join(cfg.logDir(), "processes"))
	external := cfg.ocf()
	external.Variables = cfg.agentVariables()
	programs, err := ocf.New(external, cfg.Logger)
	if err != nil {
		return nil, err
	}
	devices := agent.DefaultRunner()
	for name, value := range external.Variables {
		devices.Env = append(devices.Env, name+"="+value) // of two values for a name, the later one counts
	}
	devices.Path = append(append([]string{}, cfg.FenceAgentPath...), devices.Path...)
	units := systemd.DefaultConfig()
	units.OwnUnit, units.Logger = OwnUnit, cfg.Logger.Named("systemd")
	s := &agentSet{stonith: newFenceDevice(builtin.New(devices), cfg.RunDir), ocf: programs, systemd: systemd.New(units), vip: vip.New(cfg.Logger), process: proc}
	mounts := filesystem.DefaultConfig()
	mounts.Logger, mounts.RunDir = cfg.Logger.Named("filesystem"), filepath.Join(cfg.RunDir, "filesystems")
	s.databases = postgres.New(postgres.Config{RunDir: filepath.Join(cfg.RunDir, "postgres"), LogDir: filepath.Join(cfg.logDir(), "postgres"), Logger: cfg.Logger.Named("postgres")})
	s.mariadb = mariadb.New(mariadb.Config{RunDir: filepath.Join(cfg.RunDir, "mariadb"), Logger: cfg.Logger.Named("mariadb")})
	s.mounts = filesystem.New(mounts)
	s.Set = registry.Set{VIP: s.vip, Postgres: s.databases, MariaDB: s.mariadb, Filesystem: s.mounts, Process: proc, Systemd: s.systemd, OCF: programs}
	s.mysql, s.redis = registry.NewDatabases(cfg.RunDir, cfg.logDir(), cfg.Logger)
	s.MySQL, s.Redis = s.mysql, s.redis
	s.balance = balance.New(balance.Config{RunDir: cfg.RunDir, Logger: cfg.Logger.Named("virtual_server")})
	s.balance.UseSecrets(cfg.secret)
	s.track = registry.NewTrack(filepath.Join(cfg.RunDir, "track"), cfg.secret, cfg.Logger.Named("track"))
	s.VirtualServer, s.Track, s.Ping = s.balance, s.track, s.track
	scripts := lsb.New("/etc/init.d", programs)
	s.LSB, s.Service = scripts, lsb.NewService(s.systemd, scripts)
	return s, nil
}

// Lookup finds the agent for a spec, fence devices included.
func (s *agentSet) Lookup(spec agents.Spec) (agents.Agent, error) {
	if spec.Class == "stonith" {
		return s.stonith, nil
	}
	return s.Set.Lookup(spec)
}

// Close ends the agents' background work. Resources keep running.
func (s *agentSet) Close() error {
	return errors.Join(s.systemd.Close(), s.vip.Close(), s.balance.Close(), s.track.Close())
}

// AgentMetadata describes a resource agent.
func (s *agentSet) AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	a, err := s.Lookup(spec)
	if err != nil {
		return nil, err
	}
	return a.Metadata(ctx, spec)
}

// FenceMetadata describes a fence agent.
func (s *agentSet) FenceMetadata(ctx context.Context, name string) (*agents.Metadata, error) {
	return s.stonith.Metadata(ctx, agents.Spec{Class: "stonith", Type: name})
}

// AgentNames lists the agents by their full names.
func (s *agentSet) AgentNames(context.Context) []string {
	names := lists.Strings(s.List())
	for _, f := range s.stonith.run.Installed() {
		names = append(names, fmt.Sprintf("stonith:%s", f))
	}
	slices.Sort(names)
	return names
}

// Agents are those of this node, for the API.
func (d *Daemon) Agents() api.AgentSource { return d.agents }
