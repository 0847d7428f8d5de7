// Package lbops carries out the API requests about virtual servers.
package lbops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// SetServer drains a server, ends that, or sets its weight.
func SetServer(r *ops.Request, name, server, verb string, req apitypes.ServerRequest) (*apitypes.Change, error) {
	v := lbhealth.View(r.Backend.State(), r.Backend.Cluster(), time.Now())
	set := &state.SetServer{Resource: name, Server: server}
	resource := v.Find(set.Resource)
	configured, ok := lb.Service(resource)
	if !ok {
		return nil, noVirtualServer(r.Service, v.State, set.Resource)
	}
	service, _ := v.InUse(resource)
	if err := knownServer(r.Service, v, set, service, configured); err != nil {
		return nil, err
	}
	effect, err := fill(req, set, verb, v.Now)
	if err != nil {
		return nil, err
	}
	if old := v.State.Settings.Servers[set.Resource][set.Server].Drain; set.Drain != nil && set.Drain.On && old.Holds(v.Now) {
		switch {
		case set.Drain.Until == 0 && old.Until != 0:
			effect += ", now without a time limit"
		case set.Drain.Until != 0 && old.Until == 0:
			effect += "; the server's earlier drain had no time limit, and now also ends at that time"
		}
	}
	text := fmt.Sprintf("server %s of %s %s", set.Server, set.Resource, effect)
	answer, err := r.Submit(ops.OfResource(guard.SetServer, name, apitypes.ResourceRequest{Force: req.Force}, text, state.Command{SetServer: set}))
	if err == nil && answer.Changed && !r.DryRun && set.Weight != nil && v.State.Settings.Servers[name][server].Drain.Holds(v.Now) {
		answer.Notes = append(answer.Notes, server+" stays drained")
	}
	return answer, err
}

// fill completes the command for a verb, and says what it does.
func fill(req apitypes.ServerRequest, set *state.SetServer, verb string, now time.Time) (string, error) {
	const year = 365 * 24 * 3600
	switch {
	case req.For < 0 || req.For > year:
		return "", apitypes.Errorf(apitypes.BadRequest, "the time limit of a drain must not exceed one year")
	case verb == "drain" && req.For > 0:
		until := now.Add(time.Duration(req.For) * time.Second)
		set.Drain = &state.ServerDrain{On: true, Until: until.UnixMilli()}
		return "gets no new connections until " + until.UTC().Format("2006-01-02 15:04:05 MST"), nil
	case verb == "drain":
		set.Drain = &state.ServerDrain{On: true}
		return "gets no new connections", nil
	case verb == "ready":
		set.Drain = &state.ServerDrain{}
		return "is not drained any more", nil
	case verb != "weight":
		return "", apitypes.Errorf(apitypes.NoSuch, "the action for a server must be drain, ready or weight, not %q", verb)
	case req.Weight == nil:
		set.Weight = &state.ServerWeight{}
		return "has its configured weight", nil
	case *req.Weight < 0 || *req.Weight > balance.MaxWeight:
		return "", apitypes.Errorf(apitypes.BadRequest, "a weight must be a number from 0 to %d", balance.MaxWeight)
	}
	set.Weight = &state.ServerWeight{On: true, Value: *req.Weight}
	return fmt.Sprintf("has weight %d", *req.Weight), nil
}

// knownServer refuses a name that is no server. With a clone any node is one, so that a node can
// be drained before the clone starts there; and a setting that outlived its server can be ended.
func knownServer(s *ops.Service, v lb.View, set *state.SetServer, inUse, configured balance.Service) error {
	var names []string
	if inUse.Clone != "" || configured.Clone != "" {
		names = backend.KnownNodes(s.Backend)
	}
	for _, server := range slices.Concat(inUse.Servers, configured.Servers) {
		if !slices.Contains(names, server.Name) {
			names = append(names, server.Name)
		}
	}
	if _, left := v.State.Settings.Servers[set.Resource][set.Server]; left || slices.Contains(names, set.Server) {
		return nil
	}
	var at []string
	for _, server := range inUse.Servers {
		if server.Address.String() == set.Server {
			at = append(at, server.Name+" ("+server.Endpoint()+")")
		}
	}
	if len(at) > 1 {
		return apitypes.Errorf(apitypes.NoSuch, "%s has several servers at %s; name one of %s", set.Resource, set.Server, strings.Join(at, ", "))
	}
	// A name with another number is another server, which may have been removed.
	if near := nearest.Name(set.Server, names); near != "" && strings.Trim(near, "0123456789") != strings.Trim(set.Server, "0123456789") {
		return backend.Unknown(finding.Finding{Object: set.Server}, "%s has no server %s: did you mean %s?", set.Resource, set.Server, near)
	}
	return backend.Unknown(finding.Finding{Object: set.Server}, "%s has no server %s; it has %s", set.Resource, set.Server, strings.Join(names, ", "))
}

// VirtualServers describes all virtual servers, or those that a name
// stands for, with the connections that their directors count.
func VirtualServers(r *ops.Request, name string) ([]apitypes.VirtualServer, error) {
	st := r.Backend.State()
	v := lbhealth.View(st, r.Backend.Cluster(), time.Now())
	all := lbhealth.VirtualServers(v)
	if name != "" {
		parts := lb.StandsFor(v, name)
		if all = slices.DeleteFunc(all, func(vs apitypes.VirtualServer) bool { return !parts[vs.Resource] }); len(all) == 0 {
			return nil, noVirtualServer(r.Service, st, name)
		}
	}
	ctx, cancel := context.WithTimeout(r.Ctx, inquiry.ShortLimit)
	defer cancel()
	var asked sync.WaitGroup
	for i := range all {
		if vs := &all[i]; vs.Director != "" && vs.Silent == "" {
			asked.Go(func() {
				if status, err := r.Backend.Directed(ctx, vs.Director, vs.Resource, st.Index); err != nil {
					vs.Silent = apitypes.WhySilent(err)
				} else {
					vs.Status, vs.Counted = v.WithSilent(vs.Resource, v.Counted(vs.Resource, *status)), true
				}
			})
		}
	}
	asked.Wait()
	return append([]apitypes.VirtualServer{}, all...), nil
}

func noVirtualServer(s *ops.Service, st *state.State, name string) error {
	if state.FindResource(st.Config.Policy, name) == nil {
		if names := (lb.View{State: st}).At(name); len(names) > 0 {
			return apitypes.Errorf(apitypes.NoSuch, "specify a virtual server by name; virtual servers at %s: %s", name, strings.Join(names, ", "))
		}
		return backend.NoResource(s.Backend.State(), name)
	}
	parts := mapkeys.Sorted(lb.WithVirtualServers(st.Config.Policy, name))
	parts = slices.DeleteFunc(parts, func(part string) bool {
		return part == name || lb.Params(state.FindResource(st.Config.Policy, part)) == nil
	})
	if len(parts) > 0 {
		return apitypes.Errorf(apitypes.NotApplicable, "%s is not a virtual server; run the command for each virtual server that uses this server: %s", name, strings.Join(parts, ", "))
	}
	return apitypes.Errorf(apitypes.NotApplicable, "%s is not a virtual server; 'crm lb status' lists them", name)
}

// Directed answers another member about a virtual server that runs here.
func Directed(r *ops.Request, name, atIndex string) (*balance.Status, error) {
	index, err := strconv.ParseUint(cmp.Or(atIndex, "0"), 10, 64)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "index must be a numeric log index")
	}
	ctx, cancel := context.WithTimeout(r.Ctx, inquiry.ShortLimit)
	defer cancel()
	status, err := r.Backend.Directed(ctx, r.Backend.Self(), name, index)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "%v", err)
	}
	return status, nil
}
