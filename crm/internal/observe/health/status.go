package health

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Reporter makes the statuses of one node. The zero value is ready.
type Reporter struct{ failed failedHistories }

// Status builds the status from one state, one view of the membership and one decision.
func (r *Reporter) Status(node backend.Backend, now time.Time) *apitypes.Status {
	b := &builder{state: node.State(), cluster: node.Cluster(), now: now}
	b.failed, b.config = r.failed.of(b.state), b.state.Effective(now)
	if b.decision, b.undecided = node.Decision(now); b.undecided != nil {
		b.decision = &decide.Decision{Plan: &policy.Plan{}}
	}
	c, plan := &b.state.Config, b.decision.Plan
	b.out = &apitypes.Status{
		Index: b.state.Index, Time: now.UTC(), Node: node.Self(), Version: node.Version(), Cluster: b.cluster,
		Config: apitypes.ConfigInfo{Version: c.Version, Author: c.Author, Comment: secretive.Remark(c.Comment), At: lookup.Time(c.At)},
		Options: apitypes.Switches{
			Fencing:     decide.FencingEnabled(b.config),
			Maintenance: policy.IsTrue(state.Option(b.config, "maintenance-mode")),
			StopAll:     policy.IsTrue(state.Option(b.config, "stop-all-resources")),
			NoMajority:  strings.EqualFold(state.Option(b.config, "no-quorum-policy"), "ignore"),
		},
		Shape: Shape(b.config), Problems: slices.Concat(plan.Problems, policy.OrderLoops(c.Policy)),
		Placement: plan.Current, Blocked: lookup.Blocked(b.decision), Spared: b.decision.Spared,
	}
	b.describe()
	b.run(checks...)
	publish(b.found, b.out)
	return b.out
}

// describe fills in the facts. Each step may read what the earlier ones have written.
func (b *builder) describe() {
	b.placeLeftRunning()
	b.placeWithoutQuorum()
	b.listRemoved()
	b.listOperations()
	b.listNodes()
	b.addDownSince()
	b.listStranded()
	b.listFailures()
	b.listResources()
	b.listFencing()
	b.listSettings()
	b.listVirtualServers()
}

// builder holds the inputs of one status, and what is made of them.
type builder struct {
	state     *state.State
	failed    *state.State // with only the histories that may have a failure
	config    *policy.Config
	cluster   apitypes.Cluster
	now       time.Time
	decision  *decide.Decision
	undecided error

	out    *apitypes.Status
	placed map[string][]policy.Placement // by primitive
	found  finding.List
}
