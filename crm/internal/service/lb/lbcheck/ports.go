package lbcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sockets"
	"github.com/holdfast-ha/holdfast/policy"
)

// The kernel hands a connection to a virtual server before any program of the director sees it. Such a program
// goes on passing its checks on loopback, so nothing would show that it has lost its clients.
//
// Invariant: a change that has a virtual server take a port on which a program serves an address of the cluster
// is refused, unless forced or the program is one of its servers. If the change may also end that program, it
// is a warning.

// mostPortsNamed bounds the searches through all processes.
const mostPortsNamed = 3

// newPorts are those of a virtual server that none balances so far.
type newPorts struct {
	Address netip.Addr       `json:"address"`
	Ports   []balance.Listen `json:"ports"`
	Servers []balance.Server `json:"servers"`
}

// askForPorts asks the node that has the address of a virtual server about its new ports.
func askForPorts(r *precheck.Round) {
	var taken finding.List
	r.Judge(func() finding.List { return taken })
	var inForce []balance.Service
	holders := map[string][]string{} // resources, by address
	state.EachResource(r.State.Config.Policy, func(res *policy.Resource) {
		if s, ok := lb.Service(res); ok {
			inForce = append(inForce, s)
		} else if res.Kind == policy.Primitive {
			for _, address := range lb.AddressesOf(res) {
				holders[address] = append(holders[address], res.ID)
			}
		}
	})
	state.EachResource(r.After, func(res *policy.Resource) {
		s, ok := lb.Service(res)
		if !ok {
			return
		}
		n := newPorts{Address: s.Address, Ports: lb.OwnPorts(s, slices.Values(inForce)), Servers: s.Servers}
		if s.Clone != "" {
			n.Servers = []balance.Server{{Address: s.Address, Port: s.Port}} // the node has that address, and may run an instance
		}
		text, err := json.Marshal(n)
		if err != nil || len(n.Ports) == 0 {
			return
		}
		var nodes []string
		for _, holder := range holders[s.Address.String()] {
			nodes = slices.AppendSeq(nodes, maps.Keys(r.State.Instances(holder)))
		}
		for _, node := range nodes {
			r.Ask(node, precheck.AskPorts.About(res.ID, "ports", string(text)), func(a precheck.Answer) {
				if a.Reason != "" {
					taken = append(taken, portInUse(r, res.ID, node, a))
				}
			})
		}
	})
}

// TakenPorts answers with the ports that programs have.
func TakenPorts(_ context.Context, _ precheck.Machine, q precheck.Question) precheck.Answer {
	var s newPorts
	_ = json.Unmarshal([]byte(q.Params["ports"]), &s) // then there are none
	var taken []string
	byProtocol := map[string]map[uint16][]uint64{"tcp": sockets.Listening("tcp", s.Address), "udp": sockets.Listening("udp", s.Address)}
	for _, l := range s.Ports {
		listening := byProtocol[string(l.Protocol)]
		for _, port := range l.Ports() {
			if listening[port] != nil && len(taken) < mostPortsNamed && !s.hasLocalServer(port) {
				taken = append(taken, fmt.Sprintf("%s:%d at %s from %s", l.Protocol, port, s.Address, sockets.Holder(listening[port])))
			}
		}
	}
	return precheck.Answer{Reason: strings.Join(taken, ", and ")}
}

// hasLocalServer reports whether a virtual server passes the connections to a port on to that same port of this machine.
func (s newPorts) hasLocalServer(port uint16) bool {
	own, _ := net.InterfaceAddrs() // then no server is local
	return slices.ContainsFunc(s.Servers, func(server balance.Server) bool {
		has := func(a net.Addr) bool { return strings.HasPrefix(a.String(), server.Address.String()+"/") }
		return (server.Port == 0 || server.Port == port) && (server.Address == s.Address || slices.ContainsFunc(own, has))
	})
}

func portInUse(r *precheck.Round, resource, node string, a precheck.Answer) finding.Finding {
	f := finding.Finding{
		Code: a.Finding, Level: finding.NeedsForce, Resource: resource, Object: "listen",
		Text: resource + " would take " + a.Reason + ", so new clients would no longer reach that program",
	}
	state.EachResource(r.State.Config.Policy, func(res *policy.Resource) {
		if res.Kind == policy.Primitive && lb.Params(res) == nil && (r.Cases[res.ID] != nil || r.Places[res.ID] == nil) && precheck.ActiveOn(r.State, res.ID)[node] {
			f.Level = finding.Warn
		}
	})
	return precheck.OnNodes([]string{node}, f)
}

// A firewall may stop the clients of a virtual server whose checks all pass. So every node that may become the director
// judges its own. That refuses nothing: the firewall may be the next thing that the operator changes.

// Sites are the virtual servers that each node may run when it is not in standby. addresses are those of the nodes.
func Sites(st *state.State, now time.Time, addresses map[string][]string) map[string][]balance.Site {
	v := lb.View{State: st, Addresses: addresses, Now: now}
	if len(v.VirtualServers()) == 0 {
		return nil
	}
	return v.Sites(precheck.Possible(st.Allowed(now)))
}

// CheckedAddresses are the floating addresses that a node may get, with the ports that checks from a peer test. Each
// is described as a virtual server of the method "direct", whose packets also pass the input chain unchanged.
func CheckedAddresses(st *state.State, node string, now time.Time) (sites []balance.Site) {
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		for _, op := range lists.Filter(r.Operations.List, precheck.FromPeer) {
			checks, _ := check.Parse(op.Check())
			at := checks[0].Resolve(check.Target{})
			if protocol := "tcp"; checks[0].AsksPort() && slices.Contains(lb.AddressesOf(r), at.Host) {
				if checks[0].Kind == check.UDP || checks[0].Kind == check.DNS {
					protocol = "udp"
				}
				params := map[string]string{"address": at.Host, "listen": fmt.Sprint(protocol, ":", at.Port), "method": "direct", "servers": r.ID}
				sites = append(sites, balance.Site{Resource: r.ID, Params: params})
			}
		}
	})
	if len(sites) == 0 {
		return nil
	}
	ruledOut := policy.RuledOut(st.Allowed(now))
	return slices.DeleteFunc(sites, func(s balance.Site) bool { return ruledOut(s.Resource, node) })
}

// AskFirewalls asks about the firewall for the virtual servers of the round. The round of a configuration also
// asks members that are in standby or banned, for that is when firewalls are worked on.
func AskFirewalls(r *precheck.Round, now time.Time, addresses map[string][]string) {
	st := *r.State
	if r.After != nil {
		st.Config.Policy, st.Removed = r.After, nil
	}
	asked, anywhere := map[string]map[string]bool{}, map[string]bool{}
	for node, questions := range r.Questions {
		asked[node] = map[string]bool{}
		for _, q := range questions {
			asked[node][state.BaseName(q.Resource)], anywhere[state.BaseName(q.Resource)] = true, true
		}
	}
	for node, sites := range Sites(&st, now, addresses) {
		sites = slices.DeleteFunc(sites, func(s balance.Site) bool {
			return !asked[node][s.Resource] && !(r.After != nil && anywhere[s.Resource] && st.Nodes[node] != nil && st.Nodes[node].Phase == state.PhaseMember)
		})
		askFirewall(r, node, sites, func(a precheck.Answer) { takeObjections(r, node, sites[0].Resource, a) })
	}
}

func askFirewall(r *precheck.Round, node string, sites []balance.Site, take func(precheck.Answer)) {
	if text, err := json.Marshal(sites); err == nil && len(sites) > 0 {
		r.Ask(node, precheck.AskFirewall.About(sites[0].Resource, "sites", string(text)), take)
	}
}

// ExamineFirewall answers with the objections to this node's firewall.
func ExamineFirewall(_ context.Context, _ precheck.Machine, q precheck.Question) precheck.Answer {
	var sites []balance.Site
	_ = json.Unmarshal([]byte(q.Params["sites"]), &sites) // then there are none
	return precheck.Answer{Objections: balance.Firewall(sites)}
}

func takeObjections(r *precheck.Round, node, resource string, a precheck.Answer) {
	for _, o := range a.Objections {
		f, said := finding.Finding{Resource: resource}, precheck.Answer{Finding: a.Finding, Reason: o.Text}
		if len(o.Resources) > 0 {
			f.Resource = o.Resources[0]
		}
		if !o.Certain {
			said.Finding = precheck.FirewallDoubt
		}
		if o.Certain || r.After != nil { // a move is no occasion to repeat doubts
			r.Remarks.Note(node, said, f)
		}
	}
}
