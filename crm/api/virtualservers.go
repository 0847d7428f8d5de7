package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// directorLimit is how long a director has to count its connections.
const directorLimit = 5 * time.Second

// getVirtualServers describes all virtual servers, or those that the name in the query
// stands for, with the connections that their directors count.
func (s *Server) getVirtualServers(r *http.Request) (any, error) {
	st := s.backend.State()
	v := health.BalancerView(st, s.backend.Cluster(), time.Now())
	all := health.VirtualServers(v)
	if name := r.URL.Query().Get("resource"); name != "" {
		parts := lb.StandsFor(v, name)
		if all = slices.DeleteFunc(all, func(vs apitypes.VirtualServer) bool { return !parts[vs.Resource] }); len(all) == 0 {
			return nil, s.noVirtualServer(st, name)
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), directorLimit)
	defer cancel()
	var asked sync.WaitGroup
	for i := range all {
		if vs := &all[i]; vs.Director != "" && vs.Silent == "" {
			asked.Go(func() {
				if status, err := s.backend.Directed(ctx, vs.Director, vs.Resource, st.Index); err != nil {
					vs.Silent = whySilent(err)
				} else {
					vs.Status, vs.Counted = v.WithSilent(vs.Resource, v.Counted(vs.Resource, *status)), true
				}
			})
		}
	}
	asked.Wait()
	return append([]apitypes.VirtualServer{}, all...), nil
}

func (s *Server) noVirtualServer(st *state.State, name string) error {
	if state.FindResource(st.Config.Policy, name) == nil {
		if names := (lb.View{State: st}).At(name); len(names) > 0 {
			return apitypes.Errorf(apitypes.NoSuch, "a virtual server goes by its name; at %s: %s", name, strings.Join(names, ", "))
		}
		return s.noResource(name)
	}
	parts := mapkeys.Sorted(lb.WithVirtualServers(st.Config.Policy, name))
	parts = slices.DeleteFunc(parts, func(part string) bool {
		return part == name || lb.Params(state.FindResource(st.Config.Policy, part)) == nil
	})
	if len(parts) > 0 {
		return apitypes.Errorf(apitypes.NotApplicable, "%s is no virtual server; give the command for each one that has the server: %s", name, strings.Join(parts, ", "))
	}
	return apitypes.Errorf(apitypes.NotApplicable, "%s is no virtual server; 'crm lb status' lists them", name)
}

// getDirected answers another member about a virtual server that runs here.
func (s *Server) getDirected(r *http.Request) (any, error) {
	index, err := strconv.ParseUint(cmp.Or(r.URL.Query().Get("index"), "0"), 10, 64)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "index must be a number of the log")
	}
	ctx, cancel := context.WithTimeout(r.Context(), directorLimit)
	defer cancel()
	status, err := s.backend.Directed(ctx, s.backend.Self(), r.PathValue("rsc"), index)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "%v", err)
	}
	return status, nil
}

// serverTrials are the checks of a virtual server's servers, from its director or else from here.
func (s *Server) serverTrials(st *state.State, r *policy.Resource) []trial {
	v := health.BalancerView(st, s.backend.Cluster(), time.Now())
	service, ok := v.InUse(r)
	if !ok || len(service.Checks) == 0 {
		return nil
	}
	return []trial{serverTrial(r.ID, cmp.Or(v.Director(r.ID), s.backend.Self()), service, v.Members(service))}
}

// VirtualServers describes the virtual servers in a resource, or all for "".
func (c *Client) VirtualServers(ctx context.Context, resource string) ([]apitypes.VirtualServer, error) {
	list, err := call[[]apitypes.VirtualServer](ctx, c, http.MethodGet, "virtual-servers?"+url.Values{"resource": {resource}}.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Directed asks the node behind the client about a virtual server that it runs.
func (c *Client) Directed(ctx context.Context, resource string, index uint64) (*balance.Status, error) {
	return call[balance.Status](ctx, c, http.MethodGet, "virtual-servers/"+url.PathEscape(resource)+"/local?index="+strconv.FormatUint(index, 10), nil)
}
