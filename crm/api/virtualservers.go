package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// directorLimit is how long a director has to count its connections.
const directorLimit = 5 * time.Second

// VirtualServer is a virtual server with the condition of its servers.
type VirtualServer struct {
	Resource string   `json:"resource"`
	Address  string   `json:"address"`
	Listen   []string `json:"listen"` // "tcp:443"
	Method   string   `json:"method"`
	Clone    string   `json:"clone,omitempty"`    // whose nodes are the servers
	Director string   `json:"director,omitempty"` // "" while it is stopped
	Checks   int      `json:"checks"`             // that every server must pass
	Adopts   bool     `json:"adopts,omitempty"`   // TCP connections outlive a change of director
	balance.Status

	// Outdated says that the configuration has a change that the director has not been given, as in
	// maintenance. All other fields describe what the director goes by.
	Outdated bool `json:"outdated,omitempty"`

	// Deleted says that the configuration no longer has it, and that it has yet to stop.
	Deleted bool `json:"deleted,omitempty"`

	// Counted says that the director has answered. Otherwise the servers are described as the log
	// knows them, without connections, and Silent may say why.
	Counted bool   `json:"counted"`
	Silent  string `json:"silent,omitempty"`

	// Faults are what the director's firewall or forwarding does wrong.
	Faults []string `json:"faults,omitempty"`

	Settings []ManualRule `json:"settings,omitempty"` // drains and weights
}

func viewOf(st *state.State, c Cluster, now time.Time) lb.View {
	return lb.View{State: st, Addresses: c.addresses(), Now: now}
}

// virtualServers describes all virtual servers from the log alone.
func virtualServers(v lb.View) []VirtualServer {
	var all []VirtualServer
	objections := objectionsIn(v.State)
	for _, r := range v.VirtualServers() {
		s, ok := v.InUse(r)
		if !ok {
			continue
		}
		one := VirtualServer{
			Resource: r.ID, Address: s.Address.String(), Method: string(s.Method), Clone: s.Clone, Director: v.LastDirector(r.ID),
			Status: v.WithSilent(r.ID, v.Status(r.ID, s)), Checks: len(s.Checks), Adopts: s.Adopts(), Settings: serverSettings(v, r.ID), Outdated: v.Outdated(r), Deleted: v.Deleted(r.ID),
		}
		one.Silent = v.Absence(one.Director)
		for _, l := range s.Listen {
			one.Listen = append(one.Listen, l.String())
		}
		for _, o := range objections {
			if o.node == one.Director && slices.Contains(o.Resources, r.ID) {
				one.Faults = append(one.Faults, o.String())
			}
		}
		all = append(all, one)
	}
	return all
}

// withVirtualServers names a resource, its parts, and the virtual servers that are colocated with one of them.
func withVirtualServers(c *policy.Config, name string) map[string]bool {
	parts := state.Descendants(state.FindResource(c, name))
	for _, k := range c.Constraints {
		if with := k.Colocation; with != nil && parts[with.With] && !strings.HasPrefix(with.Score, "-") && lb.Params(state.FindResource(c, with.Resource)) != nil {
			parts[with.Resource] = true
		}
	}
	return parts
}

// standsFor names the resources that a person means by a name: a virtual server alone, or another
// resource with its parts and the virtual servers that run with it.
func standsFor(v lb.View, name string) map[string]bool {
	if lb.Params(v.Find(name)) != nil {
		return map[string]bool{name: true}
	}
	return withVirtualServers(v.State.Config.Policy, name)
}

func serverSettings(v lb.View, resource string) []ManualRule {
	var rules []ManualRule
	servers := v.State.Settings.Servers[resource]
	for _, name := range mapkeys.Sorted(servers) {
		if d := servers[name].Drain; d.Holds(v.Now) {
			rules = append(rules, ManualRule{
				Kind: "server", ID: "drain-" + resource + "-" + name, Object: resource, Text: fmt.Sprintf("server %s of %s is drained", name, resource),
				Undo: "crm lb ready " + resource + " " + name, Author: d.By, At: milli(d.At), Expires: milli(d.Until),
			})
		}
		if w := servers[name].Weight; w.On {
			rules = append(rules, ManualRule{
				Kind: "server", ID: "weight-" + resource + "-" + name, Object: resource, Text: fmt.Sprintf("server %s of %s has weight %d", name, resource, w.Value),
				Undo: "crm lb weight " + resource + " " + name + " default", Author: w.By, At: milli(w.At),
			})
		}
	}
	return rules
}

// virtualServers adds the virtual servers to a status, and warns of their failed servers.
func (b *statusBuilder) virtualServers() {
	b.out.VirtualServers = virtualServers(viewOf(b.state, b.cluster, b.now))
	b.warnOfAddresses()
	for _, o := range objectionsIn(b.state) {
		told := len(o.Resources) > 0 && unfitFor(b.state.Nodes[o.node], o.Resources[0]) == o.Text
		if !told && !slices.Contains(b.warnings, o.String()) {
			b.warn("%s", o)
		}
	}
	for i, vs := range b.out.VirtualServers {
		b.out.Manual, b.out.VirtualServers[i].Settings = append(b.out.Manual, vs.Settings...), nil
		if vs.Outdated && slices.ContainsFunc(b.out.Resources, func(r Resource) bool { return unmanagedIn(r, vs.Resource) }) {
			b.warn("a change of %s waits for the end of its maintenance; 'crm lb %s' shows the servers in use", vs.Resource, vs.Resource)
		}
		failed := slices.DeleteFunc(slices.Clone(vs.Servers), func(s balance.ServerStatus) bool { return s.State != balance.Failed })
		switch {
		case vs.Director == "" || len(failed) == 0:
		case len(failed) == 1:
			b.warn("server %s of %s has failed: %s", failed[0].Name, vs.Resource, failed[0].Reason)
		default:
			b.warn("%d of %d servers of %s have failed: see 'crm lb status %s'", len(failed), len(vs.Servers), vs.Resource, vs.Resource)
		}
	}
}

// warnOfAddresses tells of a virtual server that runs with addresses and balances another, which no resource
// brings: that is mostly a typo. One that runs with none is reached in a way that the cluster does not know.
func (b *statusBuilder) warnOfAddresses() {
	if len(b.out.VirtualServers) == 0 {
		return
	}
	c, brought, bringers := b.state.Config.Policy, map[string]bool{}, []*policy.Resource{}
	for i := range c.Resources {
		for _, address := range lb.AddressesOf(&c.Resources[i]) {
			brought[address], bringers = true, append(bringers, &c.Resources[i])
		}
	}
	for _, vs := range b.out.VirtualServers {
		if vs.Director == "" || vs.Outdated || vs.Deleted || brought[vs.Address] {
			continue
		}
		if i := slices.IndexFunc(bringers, func(r *policy.Resource) bool { return withVirtualServers(c, r.ID)[vs.Resource] }); i >= 0 {
			b.warn("%s balances %s, which no vip brings, so clients may not reach it; %s has %s", vs.Resource, vs.Address, bringers[i].ID, strings.Join(lb.AddressesOf(bringers[i]), ", "))
		}
	}
}

// ofReach finds what runs well by its agent's word, and may be out of its clients' reach.
func ofReach(st *state.State, now time.Time) []Finding {
	return slices.Concat(ofNodeTests(st, now), ofLeftBehind(st))
}

// ofLeftBehind finds the virtual servers that nothing ties to their address, and that run on another node than it.
func ofLeftBehind(st *state.State) (out []Finding) {
	c := st.Config.Policy
	state.EachResource(c, func(vs *policy.Resource) {
		address, err := netip.ParseAddr(lb.Params(vs)["address"])
		if err != nil {
			return
		}
		state.EachResource(c, func(vip *policy.Resource) {
			if len(vip.Children) > 0 || !slices.Contains(lb.AddressesOf(vip), address.String()) {
				return
			}
			here, there := mapkeys.Sorted(st.Instances(vs.ID)), mapkeys.Sorted(st.Instances(vip.ID))
			if len(here) == 1 && len(there) == 1 && here[0] != there[0] && !tied(c, vs.ID, vip.ID) {
				text := fmt.Sprintf("%s runs on %s and its address %s on %s, so no client reaches it: give it with = [%s]", vs.ID, here[0], address, there[0], vip.ID)
				out = append(out, Finding{Kind: FindingOther, Critical: true, Text: text, Node: here[0], Resource: vs.ID})
			}
		})
	})
	return out
}

// tied reports whether a virtual server is in the group of a vip or runs with it. Such are apart only during a move, or if one is left alone.
func tied(c *policy.Config, server, vip string) bool {
	return slices.ContainsFunc(c.Resources, func(top policy.Resource) bool {
		return state.Descendants(&top)[vip] && withVirtualServers(c, top.ID)[server]
	})
}

// ofVirtualServers finds those that failures have left without a server, and those that could not follow their address.
// Drains alone are an operator's wish.
func (b *statusBuilder) ofVirtualServers() []Finding {
	if len(b.out.VirtualServers) == 0 {
		return nil
	}
	var out []Finding
	present := outlook(b.state, b.decision.Plan.Current, Cluster{}, b.decision.At)
	for _, vs := range b.out.VirtualServers {
		if text := present.LeftBehind(vs.Resource, vs.Address); text != "" {
			out = append(out, Finding{Kind: FindingOther, Critical: true, Text: text, Node: vs.Director, Resource: vs.Resource})
		}
		failed := slices.ContainsFunc(vs.Servers, func(s balance.ServerStatus) bool { return s.State == balance.Failed })
		if vs.Director != "" && vs.Fallback != "" && failed {
			text := vs.Resource + " has no good server: new connections " + vs.Fallback.Effect()
			out = append(out, Finding{Kind: FindingOther, Critical: true, Text: text, Node: vs.Director, Resource: vs.Resource})
		}
	}
	return out
}

// unmanagedIn reports whether the named resource is r or in it, and is unmanaged or in maintenance.
func unmanagedIn(r Resource, name string) bool {
	return r.ID == name && r.Unmanaged || slices.ContainsFunc(r.Children, func(child Resource) bool { return unmanagedIn(child, name) })
}

// getVirtualServers describes all virtual servers, or those that the name in the query
// stands for, with the connections that their directors count.
func (s *Server) getVirtualServers(r *http.Request) (any, error) {
	st := s.backend.State()
	v := viewOf(st, s.backend.Cluster(), time.Now())
	all := virtualServers(v)
	if name := r.URL.Query().Get("resource"); name != "" {
		parts := standsFor(v, name)
		if all = slices.DeleteFunc(all, func(vs VirtualServer) bool { return !parts[vs.Resource] }); len(all) == 0 {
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
	return append([]VirtualServer{}, all...), nil
}

func (s *Server) noVirtualServer(st *state.State, name string) error {
	if state.FindResource(st.Config.Policy, name) == nil {
		if names := (lb.View{State: st}).At(name); len(names) > 0 {
			return errorf(NoSuch, "a virtual server goes by its name; at %s: %s", name, strings.Join(names, ", "))
		}
		return s.noResource(name)
	}
	parts := mapkeys.Sorted(withVirtualServers(st.Config.Policy, name))
	parts = slices.DeleteFunc(parts, func(part string) bool {
		return part == name || lb.Params(state.FindResource(st.Config.Policy, part)) == nil
	})
	if len(parts) > 0 {
		return errorf(NotApplicable, "%s is no virtual server; give the command for each one that has the server: %s", name, strings.Join(parts, ", "))
	}
	return errorf(NotApplicable, "%s is no virtual server; 'crm lb status' lists them", name)
}

// getDirected answers another member about a virtual server that runs here.
func (s *Server) getDirected(r *http.Request) (any, error) {
	index, err := strconv.ParseUint(cmp.Or(r.URL.Query().Get("index"), "0"), 10, 64)
	if err != nil {
		return nil, errorf(BadRequest, "index must be a number of the log")
	}
	ctx, cancel := context.WithTimeout(r.Context(), directorLimit)
	defer cancel()
	status, err := s.backend.Directed(ctx, s.backend.Self(), r.PathValue("rsc"), index)
	if err != nil {
		return nil, errorf(Unavailable, "%v", err)
	}
	return status, nil
}

// serverTrials are the checks of a virtual server's servers, from its director or else from here.
func (s *Server) serverTrials(st *state.State, r *policy.Resource) []trial {
	v := viewOf(st, s.backend.Cluster(), time.Now())
	service, ok := v.InUse(r)
	if !ok || len(service.Checks) == 0 {
		return nil
	}
	return []trial{serverTrial(r.ID, cmp.Or(v.Director(r.ID), s.backend.Self()), service, v.Members(service))}
}

// VirtualServers describes the virtual servers in a resource, or all for "".
func (c *Client) VirtualServers(ctx context.Context, resource string) ([]VirtualServer, error) {
	list, err := call[[]VirtualServer](ctx, c, http.MethodGet, "virtual-servers?"+url.Values{"resource": {resource}}.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Directed asks the node behind the client about a virtual server that it runs.
func (c *Client) Directed(ctx context.Context, resource string, index uint64) (*balance.Status, error) {
	return call[balance.Status](ctx, c, http.MethodGet, "virtual-servers/"+url.PathEscape(resource)+"/local?index="+strconv.FormatUint(index, 10), nil)
}
