package api

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// outlook is a state for its virtual servers, with the placement that is planned for it.
func outlook(st *state.State, placement []policy.Placement, c Cluster, now time.Time) lb.Outlook {
	o := lb.Outlook{View: viewOf(st, c, now), Nodes: map[string][]string{}, Unmanaged: map[string]bool{}}
	for name, places := range byResource(placement) {
		for _, p := range places {
			o.Nodes[name] = append(o.Nodes[name], p.Node)
		}
	}
	for _, p := range placement {
		o.Unmanaged[p.Resource] = p.Unmanaged
	}
	return o
}

// unservedBy tells of the virtual servers that a command leaves without a server. It makes no plan
// in a cluster without a virtual server. A command that cannot be planned has its error elsewhere.
func (s *Server) unservedBy(cmd state.Command) []string {
	balances := false
	state.EachResource(s.backend.State().Config.Policy, func(r *policy.Resource) { balances = balances || lb.Params(r) != nil })
	if !balances {
		return nil
	}
	plan, err := s.preview(cmd)
	if err != nil {
		return nil
	}
	return plan.Unserved
}

// refuseUnserved refuses a command that takes the last server of a virtual server, unless it is forced.
func (s *Server) refuseUnserved(cmd state.Command, force bool) error {
	if force {
		return nil
	}
	return (&Plan{Unserved: s.unservedBy(cmd)}).UnservedError()
}

// UnservedError is the refusal that the plan's change meets unless it is forced, or nil.
func (p *Plan) UnservedError() error {
	if len(p.Unserved) == 0 {
		return nil
	}
	return errorf(Unsafe, "with this change %s (-F does it all the same)", strings.Join(p.Unserved, "; "))
}
