package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// A verdict lags fail-after intervals behind its server. In a rolling update the server that was just restarted
// still counts as good, so a command that sends connections to it asks it first.

// fewServers is how many servers are asked at most. More than these do not all fail unnoticed.
const fewServers = 8

// tryRotation refuses a setting that leaves only servers which fail a check now, or that brings such a server in.
func (s *Server) tryRotation(ctx context.Context, before, after lb.View, set *state.SetServer, service balance.Service) error {
	was, is := lb.InRotation(before.Status(set.Resource, service)), lb.InRotation(after.Status(set.Resource, service))
	meant := func(server balance.Server) bool { return server.Name == set.Server }
	switch had, at := slices.ContainsFunc(was, meant), slices.IndexFunc(is, meant); {
	case had && at < 0:
		if why := s.allFail(ctx, before, set.Resource, service, is); why != "" {
			return apitypes.Errorf(apitypes.Unsafe, "without %s, no server of %s passes its checks now (%s); -F takes it out all the same", set.Server, set.Resource, why)
		}
	case !had && at >= 0 && len(was) > 0:
		if why := s.allFail(ctx, before, set.Resource, service, is[at:at+1]); why != "" {
			return apitypes.Errorf(apitypes.Unsafe, "%s would get connections, and fails a check now (%s); repeat this when it is mended, or -F lets it in all the same", set.Server, why)
		}
	}
	return nil
}

// leavesFailingServers says that a command stops instances of a clone while all that remain in rotation fail a check, or is "".
func (s *Server) leavesFailingServers(ctx context.Context, f *forecast) string {
	v := health.BalancerView(f.from, s.backend.Cluster(), f.now)
	for _, r := range v.VirtualServers() {
		service, ok := v.InUse(r)
		if !ok || service.Clone == "" {
			continue
		}
		was, nodes := lb.InRotation(v.Status(r.ID, service)), lookup.ActiveNodes(f.to, f.after.Plan.Placement, service.Clone)
		left := slices.DeleteFunc(slices.Clone(was), func(server balance.Server) bool { return !slices.Contains(nodes, server.Name) })
		if len(left) == len(was) {
			continue
		}
		if why := s.allFail(ctx, v, r.ID, service, left); why != "" {
			return "no server of " + r.ID + " that would remain passes its checks now: " + why
		}
	}
	return ""
}

// allFail has the director check some servers once, and the nodes of a clone check its instances. It returns a bad
// answer if each server gives one, or else "".
func (s *Server) allFail(ctx context.Context, v lb.View, resource string, service balance.Service, servers []balance.Server) (why string) {
	director := v.Director(resource)
	if director == "" || v.Absence(director) != "" || len(servers) == 0 || len(servers) > fewServers {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	fromDirector := serverTrial(resource, director, service, servers)
	trials := s.trialsOn(v.State, nil, service.Clone, fromDirector.servers...)
	if fromDirector.checks != "" {
		trials = append(trials, fromDirector)
	}
	failed := map[string]bool{}
	for _, r := range s.tryAll(ctx, trials) {
		if server := cmp.Or(r.Server, r.Node); r.Result == apitypes.CheckFailed {
			failed[server], why = true, server+": "+r.Answer
		}
	}
	if len(failed) < len(servers) {
		return ""
	}
	return discreet(v.State, []string{why})
}

// serverTrial has a node put the checks of a virtual server to some of its servers.
func serverTrial(resource, node string, service balance.Service, servers []balance.Server) trial {
	t := trial{resource: resource, node: node, checks: check.Text(service.TrialChecks(servers)...)}
	for _, server := range servers {
		t.servers, t.targets = append(t.servers, server.Name), append(t.targets, service.Target(server))
	}
	return t
}
