package api

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unfinishedDrains tells of the instances that some actions stop while they get no new connections, and still have
// old ones. Only the director knows these; one that does not answer adds nothing.
func (s *Server) unfinishedDrains(ctx context.Context, actions []policy.Action) (texts []string) {
	ctx, cancel := context.WithTimeout(ctx, directorLimit)
	defer cancel()
	v := health.BalancerView(s.backend.State(), s.backend.Cluster(), time.Now())
	for _, r := range v.VirtualServers() {
		service, ok := v.InUse(r)
		if !ok || v.Director(r.ID) == "" {
			continue
		}
		parts := state.Descendants(v.Find(service.Clone))
		others := slices.DeleteFunc(slices.Clone(actions), func(a policy.Action) bool { // any of them may have been its servers
			return a.Task != policy.TaskStop || !strings.Contains(a.Resource, ":") || parts[state.BaseName(a.Resource)]
		})
		stops := func(server balance.ServerStatus) bool {
			return !server.InRotation && slices.ContainsFunc(actions, func(a policy.Action) bool {
				return a.Task == policy.TaskStop && a.Node == server.Name && parts[state.BaseName(a.Resource)]
			})
		}
		if len(others) == 0 && !slices.ContainsFunc(v.Status(r.ID, service).Servers, stops) {
			continue
		}
		counted, err := s.backend.Directed(ctx, v.Director(r.ID), r.ID, v.State.Index)
		if err != nil {
			continue
		}
		texts = append(texts, unfinishedRemnants(v, r.ID, counted.Removed, others)...)
		for _, server := range counted.Servers {
			if stops(server) && server.Connections > 0 {
				texts = append(texts, fmt.Sprintf("%s stops on %s, which ends the connections that %s still has there (%d); 'crm lb drain %[3]s %[2]s --wait' lets them finish first",
					service.Clone, server.Name, r.ID, server.Connections))
			}
		}
	}
	return texts
}

// unfinishedRemnants tells of the removed servers that have connections, on the nodes of some stops.
func unfinishedRemnants(v lb.View, resource string, removed []balance.Remnant, stops []policy.Action) (texts []string) {
	host := func(endpoint string) netip.Addr {
		at, _ := netip.ParseAddrPort(endpoint) // a node that has a name in its place was no server
		return at.Addr()
	}
	for _, r := range removed {
		at := slices.IndexFunc(stops, func(a policy.Action) bool {
			return slices.ContainsFunc(v.Addresses[a.Node], func(own string) bool { return host(own) == host(r.Address) })
		})
		if at >= 0 {
			texts = append(texts, fmt.Sprintf("%s stops on %s, where %s still has connections to its former server %s (%d); 'crm lb drain %[3]s %[4]s --wait' lets them finish first",
				state.BaseName(stops[at].Resource), stops[at].Node, resource, r.Address, r.Connections))
		}
	}
	return texts
}
