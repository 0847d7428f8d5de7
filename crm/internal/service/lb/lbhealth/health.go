// Package lbhealth describes virtual servers for the status, and checks their health.
package lbhealth

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// View is a state as its virtual servers see it.
func View(st *state.State, c apitypes.Cluster, now time.Time) lb.View {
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
			Status: v.WithSilent(r.ID, v.Status(r.ID, s)), Checks: len(s.Checks), Adopts: s.Adopts(), Settings: ServerSettings(v, r.ID), Outdated: v.Outdated(r), Deleted: v.Deleted(r.ID),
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

func ServerSettings(v lb.View, resource string) []apitypes.ManualRule {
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
	o := lb.Outlook{View: View(st, c, now), Nodes: map[string][]string{}, Unmanaged: map[string]bool{}}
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

// Describe lists their servers' settings with those of nodes and resources.
func Describe(b *report.Builder) {
	b.Out.VirtualServers = VirtualServers(View(b.State, b.Cluster, b.Now))
	for i, vs := range b.Out.VirtualServers {
		b.Out.Manual, b.Out.VirtualServers[i].Settings = append(b.Out.Manual, vs.Settings...), nil
	}
}

// The codes of virtual servers.
const (
	AddressUnserved   finding.Code = "address-unserved"
	AddressWithoutVIP finding.Code = "address-without-vip"
	NoGoodServer      finding.Code = "no-good-server"
	ServerFailed      finding.Code = "server-failed"
	Untied            finding.Code = "virtual-server-untied"
)

var Codes = []finding.Explanation{
	{Code: AddressUnserved, Meaning: "A virtual IP address and its virtual server are on different nodes, so clients cannot reach any backend server.", Remedy: "End the maintenance of the resource that did not move, or move the other resource back."},
	{Code: AddressWithoutVIP, Meaning: "A virtual server is colocated with a vip resource, but listens on a different address, which no resource configures. This is usually a typo.", Remedy: "Correct the address of the virtual server or of the vip."},
	{Code: NoGoodServer, Meaning: "All servers of a virtual server have failed or are drained.", Remedy: "Repair a failed server, or return a drained server to service with 'crm lb ready'. 'crm lb status' shows why each server is unavailable."},
	{Code: ServerFailed, Meaning: "A server fails its checks and gets no new connections.", Remedy: "Fix the server. It returns automatically when its checks pass."},
	{Code: Untied, Meaning: "A virtual server and the vip resource that provides its address run on different nodes, because no constraint keeps them together.", Remedy: "Give the virtual server 'with = [VIP]', or put both into a group."},
}

// UnservedAddresses finds the virtual servers that could not follow their address, and those that failures have left
// without a server. Drains alone are the operator's wish.
func UnservedAddresses(b *report.Builder) {
	if len(b.Out.VirtualServers) == 0 {
		return
	}
	present := Outlook(b.State, b.Decision.Plan.Current, apitypes.Cluster{}, b.Decision.At)
	for _, vs := range b.Out.VirtualServers {
		if text := present.LeftBehind(vs.Resource, vs.Address); text != "" {
			b.Critical(AddressUnserved, "%s", text).About(vs.Resource, vs.Director)
		}
		if failed := failedOf(vs); vs.Fallback != "" && len(failed) > 0 {
			last := slices.MaxFunc(failed, func(x, y balance.ServerStatus) int { return cmp.Compare(x.Since, y.Since) })
			b.Critical(NoGoodServer, "%s has no healthy server: new connections %s", vs.Resource, vs.Fallback.Effect()).
				About(vs.Resource, vs.Director).WithSince(lookup.Time(last.Since)).WithDetail(last.Name + " failed last: " + last.Reason)
		}
	}
}

// failedOf are the failed servers of a virtual server that runs.
func failedOf(vs apitypes.VirtualServer) []balance.ServerStatus {
	return slices.DeleteFunc(slices.Clone(vs.Servers), func(s balance.ServerStatus) bool { return vs.Director == "" || s.State != balance.Failed })
}

// Objections is critical for a director that stops clients now. A cause that also keeps the virtual server from starting
// is left to reportedFaults.
func Objections(b *report.Builder) {
	all := ObjectionsIn(b.State)
	for _, o := range all {
		if len(o.Resources) > 0 && !slices.ContainsFunc(o.Resources, func(name string) bool { return !judgedByPeer(b, all, name) }) {
			continue
		}
		code := fault.Balancing
		if len(o.Ends) > 0 {
			code = fault.ServesNobody
		} else if len(o.Stops) > 0 {
			code = fault.DropsClients
		}
		sameCause := func(f fault.Fault) bool { return f.Text == o.Text }
		if i := slices.IndexFunc(b.Out.VirtualServers, func(vs apitypes.VirtualServer) bool { return o.StopsOn(vs.Resource, vs.Director) }); i >= 0 {
			b.Critical(code, "%s", o).About(b.Out.VirtualServers[i].Resource, o.Node)
		} else if len(o.Resources) == 0 || !slices.ContainsFunc(lacksOf(b.State, o.Node, o.Resources[0]), sameCause) {
			b.Warn(code, "%s", o).About(lists.Only(o.Resources), o.Node)
		}
	}
}

// judgedByPeer reports whether a resource is an address whose present node objects too. The check from a peer then
// shows whether clients get through, as they do if their port is forwarded to a container.
func judgedByPeer(b *report.Builder, all []Objection, resource string) bool {
	return !slices.ContainsFunc(b.Out.VirtualServers, func(vs apitypes.VirtualServer) bool { return vs.Resource == resource }) &&
		slices.ContainsFunc(all, func(o Objection) bool {
			return slices.Contains(o.Resources, resource) && lookup.RunsOn(b.State, resource, o.Node)
		})
}

// FailedServers also finds the changes of a virtual server that wait for the end of its maintenance.
func FailedServers(b *report.Builder) {
	for _, vs := range b.Out.VirtualServers {
		name := vs.Resource
		if vs.Outdated && slices.ContainsFunc(b.Out.Resources, func(r apitypes.Resource) bool { return unmanagedIn(r, name) }) {
			b.Warn(report.Deferred, "a change to %s is deferred until its maintenance ends; 'crm lb %[1]s' shows the servers in use", name).About(name, "")
		}
		if failed := failedOf(vs); len(failed) == 1 {
			b.Warn(ServerFailed, "server %s of %s has failed: %s", failed[0].Name, name, failed[0].Reason).About(name, "").WithSince(lookup.Time(failed[0].Since))
		} else if len(failed) > 1 {
			b.Warn(ServerFailed, "%d of %d servers of %s have failed: see 'crm lb status %[3]s'", len(failed), len(vs.Servers), name).About(name, "")
		}
	}
}

// AddressesWithoutVIP finds the virtual servers that run with vips and balance another address.
// One that runs with no vip is reached in a way that the cluster does not know.
func AddressesWithoutVIP(b *report.Builder) {
	if len(b.Out.VirtualServers) == 0 {
		return
	}
	c, configured, vips := b.State.Config.Policy, map[string]bool{}, []*policy.Resource{}
	for i := range c.Resources {
		for _, address := range lb.AddressesOf(&c.Resources[i]) {
			configured[address], vips = true, append(vips, &c.Resources[i])
		}
	}
	for _, vs := range b.Out.VirtualServers {
		if vs.Director == "" || vs.Outdated || vs.Deleted || configured[vs.Address] {
			continue
		}
		if i := slices.IndexFunc(vips, func(r *policy.Resource) bool { return lb.WithVirtualServers(c, r.ID)[vs.Resource] }); i >= 0 {
			b.Warn(AddressWithoutVIP, "%s listens on %s, which no vip provides, so it may be unreachable; the address of %s is %s",
				vs.Resource, vs.Address, vips[i].ID, strings.Join(lb.AddressesOf(vips[i]), ", ")).About(vs.Resource, "")
		}
	}
}

// UntiedVirtualServers finds those that nothing ties to their address, and that run on another node than it.
func UntiedVirtualServers(b *report.Builder) {
	c := b.State.Config.Policy
	state.EachResource(c, func(vs *policy.Resource) {
		address, err := netip.ParseAddr(lb.Params(vs)["address"])
		if err != nil {
			return
		}
		state.EachResource(c, func(vip *policy.Resource) {
			if len(vip.Children) > 0 || !slices.Contains(lb.AddressesOf(vip), address.String()) {
				return
			}
			here, there := lists.Only(mapkeys.Sorted(b.State.Instances(vs.ID))), lists.Only(mapkeys.Sorted(b.State.Instances(vip.ID)))
			if here != "" && there != "" && here != there && !tied(c, vs.ID, vip.ID) {
				b.Critical(Untied, "%s is unreachable, because it runs on %s while its address %s is on %s: add 'with = [%s]' to the virtual server", vs.ID, here, address, there, vip.ID).About(vs.ID, here)
			}
		})
	})
}

// tied reports whether a virtual server is in the group of a vip or runs with it. These part only during a move or a maintenance.
func tied(c *policy.Config, server, vip string) bool {
	return slices.ContainsFunc(c.Resources, func(top policy.Resource) bool {
		return state.Descendants(&top)[vip] && lb.WithVirtualServers(c, top.ID)[server]
	})
}

// unmanagedIn reports whether the named resource is r or in it, and is unmanaged or in maintenance.
func unmanagedIn(r apitypes.Resource, name string) bool {
	return r.ID == name && r.Unmanaged || slices.ContainsFunc(r.Children, func(child apitypes.Resource) bool { return unmanagedIn(child, name) })
}

// lacksOf are the faults for which a primitive would fail to start on a node.
func lacksOf(st *state.State, node, resource string) fault.List {
	if n := st.Nodes[node]; n != nil {
		return n.Faults().Of(fault.Lacks...).About(resource)
	}
	return nil
}
