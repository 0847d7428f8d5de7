package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unfinishedDrains tells of the instances that some actions stop while they get no new connections, and still have
// old ones. Only the director knows these; one that does not answer adds nothing.
func (s *Server) unfinishedDrains(ctx context.Context, actions []policy.Action) (texts []string) {
	ctx, cancel := context.WithTimeout(ctx, directorLimit)
	defer cancel()
	v := viewOf(s.backend.State(), s.backend.Cluster(), time.Now())
	for _, r := range v.VirtualServers() {
		service, ok := v.InUse(r)
		if !ok || service.Clone == "" || v.Director(r.ID) == "" {
			continue
		}
		parts := state.Descendants(v.Find(service.Clone))
		stops := func(server balance.ServerStatus) bool {
			return !server.InRotation && server.State != balance.Failed && slices.ContainsFunc(actions, func(a policy.Action) bool {
				return a.Task == policy.TaskStop && a.Node == server.Name && parts[state.BaseName(a.Resource)]
			})
		}
		if !slices.ContainsFunc(v.Status(r.ID, service).Servers, stops) {
			continue
		}
		counted, err := s.backend.Directed(ctx, v.Director(r.ID), r.ID, v.State.Index)
		if err != nil {
			continue
		}
		for _, server := range counted.Servers {
			if stops(server) && server.Connections > 0 {
				texts = append(texts, fmt.Sprintf("%s stops on %s, which ends the connections that %s still has there (%d); 'crm lb drain %[3]s %[2]s --wait' lets them finish first",
					service.Clone, server.Name, r.ID, server.Connections))
			}
		}
	}
	return texts
}
