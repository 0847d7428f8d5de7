package health

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func BalancerView(st *state.State, c apitypes.Cluster, now time.Time) lb.View {
	return lb.View{State: st, Addresses: c.Addresses(), Now: now}
}

// VirtualServers describes all virtual servers from the log alone.
func VirtualServers(v lb.View) []apitypes.VirtualServer {
	var all []apitypes.VirtualServer
	objections := ObjectionsIn(v.State)
	for _, r := range v.VirtualServers() {
		s, ok := v.InUse(r)
		if !ok {
			continue
		}
		one := apitypes.VirtualServer{
			Resource: r.ID, Address: s.Address.String(), Method: string(s.Method), Clone: s.Clone, Director: v.LastDirector(r.ID),
			Status: v.WithSilent(r.ID, v.Status(r.ID, s)), Checks: len(s.Checks), Adopts: s.Adopts(), Settings: serverSettings(v, r.ID), Outdated: v.Outdated(r), Deleted: v.Deleted(r.ID),
		}
		one.Silent = v.Absence(one.Director)
		for _, l := range s.Listen {
			one.Listen = append(one.Listen, l.String())
		}
		for _, o := range objections {
			if o.Node == one.Director && slices.Contains(o.Resources, r.ID) {
				one.Faults = append(one.Faults, o.String())
			}
		}
		all = append(all, one)
	}
	return all
}

func serverSettings(v lb.View, resource string) []apitypes.ManualRule {
	var rules []apitypes.ManualRule
	servers := v.State.Settings.Servers[resource]
	for _, name := range mapkeys.Sorted(servers) {
		if d := servers[name].Drain; d.Holds(v.Now) {
			rules = append(rules, apitypes.ManualRule{
				Kind: "server", ID: "drain-" + resource + "-" + name, Object: resource, Text: fmt.Sprintf("server %s of %s is drained", name, resource),
				Undo: "crm lb ready " + resource + " " + name, Author: d.By, At: lookup.Time(d.At), Expires: lookup.Time(d.Until),
			})
		}
		if w := servers[name].Weight; w.On {
			rules = append(rules, apitypes.ManualRule{
				Kind: "server", ID: "weight-" + resource + "-" + name, Object: resource, Text: fmt.Sprintf("server %s of %s has weight %d", name, resource, w.Value),
				Undo: "crm lb weight " + resource + " " + name + " default", Author: w.By, At: lookup.Time(w.At),
			})
		}
	}
	return rules
}

// virtualServers adds the virtual servers to a status, and warns of their failed servers.
func (b *statusBuilder) virtualServers() {
	b.out.VirtualServers = VirtualServers(BalancerView(b.state, b.cluster, b.now))
	b.warnOfAddresses()
	for _, o := range ObjectionsIn(b.state) {
		told := len(o.Resources) > 0 && unfitFor(b.state.Nodes[o.Node], o.Resources[0]) == o.Text
		if !told && !slices.Contains(b.warnings, o.String()) {
			b.warn("%s", o)
		}
	}
	for i, vs := range b.out.VirtualServers {
		b.out.Manual, b.out.VirtualServers[i].Settings = append(b.out.Manual, vs.Settings...), nil
		if vs.Outdated && slices.ContainsFunc(b.out.Resources, func(r apitypes.Resource) bool { return unmanagedIn(r, vs.Resource) }) {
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
		if i := slices.IndexFunc(bringers, func(r *policy.Resource) bool { return lb.WithVirtualServers(c, r.ID)[vs.Resource] }); i >= 0 {
			b.warn("%s balances %s, which no vip brings, so clients may not reach it; %s has %s", vs.Resource, vs.Address, bringers[i].ID, strings.Join(lb.AddressesOf(bringers[i]), ", "))
		}
	}
}

// OfReach finds what runs well by its agent's word, and may be out of its clients' reach.
func OfReach(st *state.State, now time.Time) []apitypes.Finding {
	return slices.Concat(ofNodeTests(st, now), ofLeftBehind(st))
}

// ofLeftBehind finds the virtual servers that nothing ties to their address, and that run on another node than it.
func ofLeftBehind(st *state.State) (out []apitypes.Finding) {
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
				out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: text, Node: here[0], Resource: vs.ID})
			}
		})
	})
	return out
}

// tied reports whether a virtual server is in the group of a vip or runs with it. Such are apart only during a move, or if one is left alone.
func tied(c *policy.Config, server, vip string) bool {
	return slices.ContainsFunc(c.Resources, func(top policy.Resource) bool {
		return state.Descendants(&top)[vip] && lb.WithVirtualServers(c, top.ID)[server]
	})
}

// ofVirtualServers finds those that failures have left without a server, and those that could not follow their address.
// Drains alone are an operator's wish.
func (b *statusBuilder) ofVirtualServers() []apitypes.Finding {
	if len(b.out.VirtualServers) == 0 {
		return nil
	}
	var out []apitypes.Finding
	present := Outlook(b.state, b.decision.Plan.Current, apitypes.Cluster{}, b.decision.At)
	for _, vs := range b.out.VirtualServers {
		if text := present.LeftBehind(vs.Resource, vs.Address); text != "" {
			out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: text, Node: vs.Director, Resource: vs.Resource})
		}
		failed := slices.ContainsFunc(vs.Servers, func(s balance.ServerStatus) bool { return s.State == balance.Failed })
		if vs.Director != "" && vs.Fallback != "" && failed {
			text := vs.Resource + " has no good server: new connections " + vs.Fallback.Effect()
			out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: text, Node: vs.Director, Resource: vs.Resource})
		}
	}
	return out
}

// unmanagedIn reports whether the named resource is r or in it, and is unmanaged or in maintenance.
func unmanagedIn(r apitypes.Resource, name string) bool {
	return r.ID == name && r.Unmanaged || slices.ContainsFunc(r.Children, func(child apitypes.Resource) bool { return unmanagedIn(child, name) })
}

// ObjectionsAttribute is the attribute in which a node tells what keeps its kernel from balancing as configured.
const ObjectionsAttribute = state.ObjectionsAttribute

// ObjectionsText is that attribute's value.
func ObjectionsText(all []balance.Objection) string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // it has only strings and booleans
	return string(text)
}

// Objection is one that a member has published.
type Objection struct {
	state.Objection
	Node string
}

func (o Objection) String() string { return o.Node + ": " + o.Text }

func ObjectionsIn(st *state.State) (all []Objection) {
	for _, name := range mapkeys.Sorted(st.Nodes) {
		for _, o := range st.Nodes[name].Objections() {
			all = append(all, Objection{o, name})
		}
	}
	return all
}

func (o Objection) StopsOn(resource, node string) bool {
	return o.Node == node && slices.Contains(o.Stops, resource)
}

// ofObjections finds the directors that stop clients now.
func (b *statusBuilder) ofObjections() (out []apitypes.Finding) {
	for _, o := range ObjectionsIn(b.state) {
		stopped := func(vs apitypes.VirtualServer) bool { return o.StopsOn(vs.Resource, vs.Director) }
		if i := slices.IndexFunc(b.out.VirtualServers, stopped); i >= 0 {
			out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: o.String(), Node: o.Node, Resource: b.out.VirtualServers[i].Resource})
		}
	}
	return out
}

// Outlook is a state for its virtual servers, with the placement that is planned for it.
func Outlook(st *state.State, placement []policy.Placement, c apitypes.Cluster, now time.Time) lb.Outlook {
	o := lb.Outlook{View: BalancerView(st, c, now), Nodes: map[string][]string{}, Unmanaged: map[string]bool{}}
	for name, places := range lookup.ByResource(placement) {
		for _, p := range places {
			o.Nodes[name] = append(o.Nodes[name], p.Node)
		}
	}
	for _, p := range placement {
		o.Unmanaged[p.Resource] = p.Unmanaged
	}
	return o
}
