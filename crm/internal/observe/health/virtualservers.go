package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// BalancerView is a state as its virtual servers see it.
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

// ObjectionsText is the value of the attribute in which a node reports its objections before log format 9.
func ObjectionsText(all []balance.Objection) string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // it has only strings and booleans
	return string(text)
}

// Objection is a fault that keeps a member's kernel from balancing as configured.
type Objection struct {
	state.Objection
	Node string
}

func (o Objection) String() string { return o.Node + ": " + o.Text }

// ObjectionsIn are the objections of all members.
func ObjectionsIn(st *state.State) (all []Objection) {
	for _, name := range mapkeys.Sorted(st.Nodes) {
		for _, o := range st.Nodes[name].Objections() {
			all = append(all, Objection{o, name})
		}
	}
	return all
}

// StopsOn reports whether a virtual server's clients would hang with a node as the director.
func (o Objection) StopsOn(resource, node string) bool {
	return o.Node == node && slices.Contains(o.Stops, resource)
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

// listVirtualServers lists their servers' settings with those of nodes and resources.
func (b *builder) listVirtualServers() {
	b.out.VirtualServers = VirtualServers(BalancerView(b.state, b.cluster, b.now))
	for i, vs := range b.out.VirtualServers {
		b.out.Manual, b.out.VirtualServers[i].Settings = append(b.out.Manual, vs.Settings...), nil
	}
}
