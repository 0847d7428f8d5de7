package daemon

import (
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// roleSource provides this node's answers to load balancers.
type roleSource struct{ *Daemon }

// Names are the resources, and those with a promoted role.
func (r roleSource) Names() (all, promotable []string) {
	return roleNames(r.machine.State().Config.Policy)
}

func roleNames(c *policy.Config) (all, promotable []string) {
	view := static.Read(c)
	for i := range c.Resources {
		promoted := view.Promotable(&c.Resources[i])
		for r := range static.Parts(&c.Resources[i]) {
			if r.Kind == policy.Primitive || r.Kind == policy.Group && !promoted {
				all = append(all, r.ID)
			}
			if r.Kind == policy.Primitive && promoted {
				promotable = append(promotable, r.ID)
			}
		}
	}
	return all, promotable
}

// Role is what the agent said last. No monitor runs in maintenance, but the agents of replicated
// databases go on saying in an attribute whether clients can use their server.
// A group runs where all its members run.
func (r roleSource) Role(resource string) agents.Code {
	st := r.machine.State()
	res := state.FindResource(st.Config.Policy, resource)
	if res != nil && res.Kind == policy.Group {
		if len(res.Children) == 0 || slices.ContainsFunc(res.Children, func(m policy.Resource) bool { return r.Role(m.ID) != agents.OK }) {
			return agents.NotRunning
		}
		return agents.OK
	}
	if n := st.Nodes[r.name]; n != nil && trait.Database.Of(res) && n.Attributes[resource+"-serves"] != "yes" {
		return agents.NotRunning
	}
	return r.standalone.role(resource)
}

// Behind asks the agent of replicated databases.
func (r roleSource) Behind(resource string) (uint64, bool) {
	return r.agents.databases.Behind(resource)
}

// Standing counts the first serving node of a standby site as its leader, although all of its replicas follow the other site.
func (r roleSource) Standing(resource string) (synchronous, standbyLeader bool) {
	st := r.machine.State()
	if res := state.FindResource(st.Config.Policy, resource); res != nil && !st.FollowsSite(resource) {
		record := db.ReadReplication(st, res)
		return record.Synchronous && slices.Contains(record.Replicas, r.name), false
	}
	for _, name := range mapkeys.Sorted(st.Nodes) {
		if n := st.Nodes[name]; n.Phase == state.PhaseMember && n.Attributes[resource+"-serves"] == "yes" {
			return false, name == r.name
		}
	}
	return false, false
}

// Connected says whether this node belongs to a majority, or the resource needs none.
func (r roleSource) Connected(resource string) bool {
	if r.member.View().Quorum {
		return true
	}
	return static.Find(static.Standalone(r.machine.State().InForce()), resource) != nil
}
