package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// postServer drains a server, ends that, or sets its weight.
func (s *Server) postServer(r *http.Request) (any, error) {
	var req apitypes.ServerRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	v := health.BalancerView(s.backend.State(), s.backend.Cluster(), time.Now())
	set := &state.SetServer{Resource: r.PathValue("rsc"), Server: r.PathValue("server")}
	resource := v.Find(set.Resource)
	configured, ok := lb.Service(resource)
	if !ok {
		return nil, s.noVirtualServer(v.State, set.Resource)
	}
	service, _ := v.InUse(resource)
	if err := s.knownServer(v, set, service, configured); err != nil {
		return nil, err
	}
	effect, err := fill(req, set, r.PathValue("verb"), v.Now)
	if err != nil {
		return nil, err
	}
	cmd := state.Command{By: author(r.Context()), SetServer: set}
	after := v
	if after.State, err = lookup.Imagine(v.State, cmd, v.Now); err != nil {
		return nil, err
	}
	var doubt string
	if !req.Force {
		if err := refuseLastServer(v, after, set, service, configured); err != nil {
			return nil, err
		}
		if err := s.tryRotation(r.Context(), v, after, set, service); err != nil {
			return nil, err
		}
		if doubt, err = s.leavesUnproven(r.Context(), v, after, set, service); err != nil {
			return nil, err
		}
	}
	if old := v.State.Settings.Servers[set.Resource][set.Server].Drain; set.Drain != nil && set.Drain.On && old.Holds(v.Now) {
		switch {
		case set.Drain.Until == 0 && old.Until != 0:
			effect += ", now without a time limit"
		case set.Drain.Until != 0 && old.Until == 0:
			effect += "; its earlier drain had no time limit, and now ends then too"
		}
	}
	text := fmt.Sprintf("server %s of %s %s", set.Server, set.Resource, effect)
	if dryRun(r) {
		return &apitypes.Change{DryRun: true, Changed: !changesNothing(v.State, cmd, v.Now), Object: set.Resource, Text: text}, nil
	}
	answer, err := s.proposeIfNew(r.Context(), cmd, set.Resource, text)
	if set.Weight != nil && v.State.Settings.Servers[set.Resource][set.Server].Drain.Holds(v.Now) {
		return withNote(answer, set.Server+" stays drained"), err
	}
	return withNote(answer, doubt), err
}

// refuseLastServer refuses a setting that leaves no server, now or once a change that waits has been made.
func refuseLastServer(before, after lb.View, set *state.SetServer, inUse, configured balance.Service) error {
	loses := func(s balance.Service) bool {
		return lb.LosesLastServer(before.Status(set.Resource, s), after.Status(set.Resource, s))
	}
	unchecked := func(s balance.ServerStatus) bool { return s.State == balance.Unchecked }
	switch {
	case loses(inUse) && slices.ContainsFunc(after.Status(set.Resource, inUse).Servers, unchecked):
		return apitypes.Errorf(apitypes.Unsafe, "%s is the last server that takes connections for %s until another has passed its checks: repeat this in a moment; -F takes it out all the same", set.Server, set.Resource)
	case loses(inUse):
		return apitypes.Errorf(apitypes.Unsafe, "%s is the last server that takes connections for %s; -F takes it out all the same", set.Server, set.Resource)
	case lb.LeavesOnlySilent(before.Silent(set.Resource), before.Status(set.Resource, inUse), after.Status(set.Resource, inUse)):
		return apitypes.Errorf(apitypes.Unsafe, "%s is the last server of %s that answers clients: see 'crm lb %[2]s'; -F takes it out all the same", set.Server, set.Resource)
	case loses(configured):
		return apitypes.Errorf(apitypes.Unsafe, "%s is the last server that takes connections for %s once the change that waits has been made; -F takes it out all the same", set.Server, set.Resource)
	}
	return nil
}

// fill completes the command for a verb, and says what it does.
func fill(req apitypes.ServerRequest, set *state.SetServer, verb string, now time.Time) (string, error) {
	const year = 365 * 24 * 3600
	switch {
	case req.For < 0 || req.For > year:
		return "", apitypes.Errorf(apitypes.BadRequest, "a drain lasts at most a year, or until it is ended")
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
		return "", apitypes.Errorf(apitypes.NoSuch, "the verbs for a server are drain, ready and weight, not %q", verb)
	case req.Weight == nil:
		set.Weight = &state.ServerWeight{}
		return "has its configured weight", nil
	case *req.Weight < 0 || *req.Weight > balance.MaxWeight:
		return "", apitypes.Errorf(apitypes.BadRequest, "a weight is a number from 0 to %d", balance.MaxWeight)
	}
	set.Weight = &state.ServerWeight{On: true, Value: *req.Weight}
	return fmt.Sprintf("has weight %d", *req.Weight), nil
}

// knownServer refuses a name that is no server. With a clone any node is one, so that a node can
// be drained before the clone starts there; and a setting that outlived its server can be ended.
func (s *Server) knownServer(v lb.View, set *state.SetServer, inUse, configured balance.Service) error {
	var names []string
	if inUse.Clone != "" || configured.Clone != "" {
		names = s.knownNodes()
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
	if near := Nearest(set.Server, names); near != "" && strings.Trim(near, "0123456789") != strings.Trim(set.Server, "0123456789") {
		return apitypes.Errorf(apitypes.NoSuch, "%s has no server %s: did you mean %s?", set.Resource, set.Server, near)
	}
	return apitypes.Errorf(apitypes.NoSuch, "%s has no server %s; it has %s", set.Resource, set.Server, strings.Join(names, ", "))
}

// SetServer carries out the verb drain, ready or weight on a server of a virtual server.
func (c *Client) SetServer(ctx context.Context, resource, server, verb string, req apitypes.ServerRequest) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "virtual-servers/"+url.PathEscape(resource)+"/"+url.PathEscape(server)+"/"+verb, req)
}
