package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filecheck"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobcheck"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// Check asks a member whether it could run resources.
func (d *Daemon) Check(ctx context.Context, node string, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	if node == d.name {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return d.cfg.machine(node, d.agents.Lookup).Answer(ctx, questions), nil
	}
	return local.Ask(d.peer, node, func(c *api.Client) ([]precheck.Answer, error) { return c.Check(ctx, questions, limit) })
}

// Describe asks another member for an agent.
func (d *Daemon) Describe(ctx context.Context, node, agent string) (*agents.Metadata, error) {
	return local.Ask(d.peer, node, func(c *api.Client) (*agents.Metadata, error) { return c.Agent(ctx, agent) })
}

// Ailments asks a member for its health problems.
func (d *Daemon) Ailments(ctx context.Context, node string) ([]string, error) {
	if node == d.name {
		return d.Cluster().Ailments(), nil
	}
	return local.Ask(d.peer, node, func(c *api.Client) ([]string, error) { return c.Ailments(ctx) })
}

// disk reports the usage of the file system that holds this node's state. It does no disk I/O.
func (d *Daemon) disk() api.Disk {
	var st unix.Statfs_t
	if unix.Statfs(d.cfg.StateDir, &st) != nil {
		return api.Disk{}
	}
	return api.Disk{Path: d.cfg.StateDir, Free: int64(st.Bavail) * st.Bsize, Size: int64(st.Blocks) * st.Bsize}
}

// peer is a client for another member's API.
func (d *Daemon) peer(node string) (*api.Client, error) {
	member := d.member.View().Named(node)
	if member.Name == "" {
		return nil, fmt.Errorf("%s is not currently a member", node)
	}
	return api.NewNodeClient(node, func(ctx context.Context) (net.Conn, error) { return d.queries.dial(ctx, member, "http/1.1") }), nil
}

// clientFor is like peer, but its connections never wait for other handshakes.
func (d *Daemon) clientFor(node string, id core.ID) *api.Client {
	return api.NewNodeClient(node, func(ctx context.Context) (net.Conn, error) { return d.net.Dial(ctx, id, "http/1.1") })
}

// CheckHere runs the checks that this machine would get as the first node of a cluster with
// that configuration. It needs no daemon.
func CheckHere(ctx context.Context, cfg Config, c *policy.Config) (found finding.List, err error) {
	set, err := newAgentSet(cfg)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("cannot get the host name: %w", err)
	}
	st := state.New()
	st.Nodes[host] = &state.Node{Name: host, Phase: state.PhaseMember}
	round := precheck.Changes(st, time.Now(), &policy.Config{}, c)
	round.More = true
	round.Compare(nil, config.Disks(c, set))
	round.Take(host, cfg.machine(host, set.Lookup).Answer(ctx, round.Questions[host]))
	for _, f := range round.Findings(nil) {
		found = append(found, withPrecheck(f, host))
	}
	return found, nil
}

// prechecks lets equal findings share one Precheck, so that == still holds for them.
var prechecks sync.Map

// withPrecheck returns a finding of the given node with the fields of release 0.2 set.
func withPrecheck(f finding.Finding, node string) finding.Finding {
	weight := map[finding.Level]finding.Weight{finding.NeedsForce: 1, finding.Refuse: 2}[f.Level]
	shared, _ := prechecks.LoadOrStore([3]any{weight, f.Object, node}, &finding.Precheck{Weight: weight, Parameter: f.Object, Nodes: []string{node}})
	f.Precheck = shared.(*finding.Precheck)
	return f
}

// machine returns the checker for a machine with this configuration.
func (c Config) machine(node string, lookup func(agents.Spec) (agents.Agent, error)) precheck.Machine {
	return precheck.Machine{Node: node, Agents: lookup, Secret: c.secret, Secrets: c.secretsDir(), Features: featureAnswers}
}

var featureAnswers = map[precheck.Kind]func(context.Context, precheck.Machine, precheck.Question) precheck.Answer{
	precheck.AskFirewall: lbcheck.ExamineFirewall,
	precheck.AskPorts:    lbcheck.TakenPorts,
	precheck.AskJob:      jobcheck.JobLacks,
	precheck.AskFile:     filecheck.TryFile,
}

func (c Config) secretsDir() string { return filepath.Join(c.StateDir, "secrets") }

// ErrNotHere means that a node may not run a resource, so the agent's parameters for that node
// are not defined.
var ErrNotHere = errors.New("this node may not run the resource: the node is in standby or leaving, or a location constraint forbids it")

// ByHand runs a resource's agent on this machine, bypassing the cluster, with the parameters
// that the cluster would use. The caller must ensure that this is safe.
func ByHand(ctx context.Context, cfg Config, in policy.Input, resource, node string, action agents.Action, timeout time.Duration) (result agents.Result, err error) {
	set, err := newAgentSet(cfg)
	if err != nil {
		return agents.Result{}, err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	for a := range policy.Validations(in) {
		if a.Node != node || state.BaseName(a.Resource) != resource {
			continue
		}
		spec := agents.Spec{Class: a.Class, Provider: a.Provider, Type: a.Type}
		if timeout == 0 {
			timeout = advisedTimeout(ctx, set, spec, action)
		}
		name := a.Resource
		if a.Meta["globally-unique"] != "true" {
			name = resource // the instances of an anonymous clone share one name
		}
		return cfg.machine(node, set.Lookup).Run(ctx, agents.Request{
			Resource: name, Agent: spec, Action: action, Timeout: timeout, Params: a.Params, Meta: a.Meta, Node: node,
		})
	}
	return agents.Result{}, fmt.Errorf("%s on %s: %w", resource, node, ErrNotHere)
}

// advisedTimeout returns the timeout that an agent recommends for an action, or a minute.
func advisedTimeout(ctx context.Context, set *agentSet, spec agents.Spec, action agents.Action) time.Duration {
	if m, err := set.AgentMetadata(ctx, spec); err == nil {
		for _, d := range m.Actions {
			if d.Name == string(action) && d.Timeout > 0 {
				return d.Timeout
			}
		}
	}
	return time.Minute
}

func (c Config) delivery(node string) delivery.Node {
	return delivery.Node{Name: node, StateDir: c.StateDir, Secret: c.secret}
}
