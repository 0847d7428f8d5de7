package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ErrNotHere means that a node may not run a resource, so the agent's parameters for that node
// are not defined.
var ErrNotHere = errors.New("this node may not run it: it is in standby or leaving, or a location forbids it")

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
