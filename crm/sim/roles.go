package sim

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// replica is a resource that runs on every node, and is promoted on one.
const replica = "replica"

// replicated says whether the cluster has the promotable clone. A third have none, so that some nodes run nothing.
func (w *world) replicated() bool { return w.opts.Seed%3 != 0 }

// addReplicas adds the promotable clone.
func addReplicas(c *policy.Config) {
	r := primitive(replica)
	r.Class, r.Provider = "ocf", "sim" // of the built-in agents only databases can be promoted
	r.Operations.List = append(r.Operations.List, policy.Op{ID: "replica-promoted", Name: "monitor", Interval: "9s", Attributes: []policy.Pair{{Name: "role", Value: string(policy.RolePromoted)}}})
	c.Resources = append(c.Resources, policy.Resource{ID: "replicas", Kind: policy.Clone, Meta: params("replicas", "promotable", "true"), Children: []policy.Resource{r}})
}

// offerPromotion sets the promotion score where an instance runs, as its agent would.
func (d *daemon) offerPromotion() {
	const score = "master-" + replica
	if d.reporting || !d.joined() || !d.view.Quorum || d.h.agent.State(replica) != fake.Started || d.state.Nodes[d.h.name].Attributes[score] != "" {
		return
	}
	d.reporting = true
	d.propose(state.Command{By: d.h.name, SetAttribute: &state.SetAttribute{Node: d.h.name, Name: score, Value: "10"}}, 0, func(reply) { d.reporting = false })
}

// promoted reports whether a host has the promoted instance, and can write.
func (h *host) promoted() bool {
	return h.up && h.agent.State(replica) == fake.Promoted && h.w.writes(h)
}

// lookAtRoles is the part of I1 about roles: at most one instance is promoted.
func (w *world) lookAtRoles() {
	if i := slices.IndexFunc(w.hosts, (*host).promoted); i >= 0 {
		if k := slices.IndexFunc(w.hosts[i+1:], (*host).promoted); k >= 0 {
			w.violate("I1", "%s is promoted on %s and %s", replica, w.hosts[i].name, w.hosts[i+1+k].name)
		}
	}
}

func breakPrimary(w *world, _ Fault, _, _ *host) {
	if i := slices.IndexFunc(w.hosts, (*host).promoted); i >= 0 {
		w.hosts[i].fails(replica, "by itself")
	}
}

func slowRoles(w *world, _ Fault, _, _ *host) {
	for _, h := range w.nodes() {
		if h.up {
			h.agent.Always(replica, agents.Promote, fake.Answer{Delay: w.between(0, 8*time.Second)})
			h.agent.Always(replica, agents.Demote, fake.Answer{Delay: w.between(0, 8*time.Second)})
		}
	}
}

func allBehave(w *world, f Fault, _, _ *host) {
	for _, h := range w.nodes() {
		behave(w, f, h, nil)
	}
}
