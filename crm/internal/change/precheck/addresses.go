package precheck

import (
	"context"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Agents that others wrote bring an address in the same way as vip does, and its network with it,
// which can cut the node off from the cluster. None of them looks for that. So vip judges theirs.

// bringsAddress are those agents, with the names that vip's parameters have there.
var bringsAddress = map[string]map[string]string{
	"ocf:heartbeat:IPaddr2":  {"ip": "ip", "interface": "nic", "prefix": "cidr_netmask"},
	"ocf:heartbeat:IPaddr":   {"ip": "ip", "interface": "nic", "prefix": "cidr_netmask"},
	"ocf:heartbeat:IPv6addr": {"ip": "ipv6addr", "interface": "nic", "prefix": "cidr_netmask"},
}

// judge is what vip can say of an address: of its network, and its current holder.
type judge interface {
	Isolates(params map[string]string) agents.Result
	Rival(ctx context.Context, params map[string]string) agents.Result
}

var vip = agents.Spec{Class: agents.BuiltIn, Type: "vip"}

// mostRivals are the questions up to which a machine looks whether others have the addresses. Each
// look takes a moment, and with very many of them the start itself finds out.
const mostRivals = 64

// isolates says whether an address of such an agent would cut this machine off.
func (m Machine) isolates(agent agents.Spec, params map[string]string) (a Answer, found bool) {
	names := bringsAddress[agent.String()]
	if names == nil {
		return Answer{}, false
	}
	return m.byVip(names, params, judge.Isolates)
}

// taken says whether another machine has the address that a resource is to bring. Where the
// cluster has it already, that is no question.
func (m Machine) taken(ctx context.Context, q Question, params map[string]string) (a Answer, found bool) {
	names := bringsAddress[q.Agent.String()]
	if q.Meta[hasAddress] == "true" || m.hurried || names == nil && q.Agent != vip {
		return Answer{}, false
	}
	return m.byVip(names, params, func(j judge, ours map[string]string) agents.Result { return j.Rival(ctx, ours) })
}

// byVip has vip judge parameters that have other names, if any, in the agent that they are for.
func (m Machine) byVip(names, params map[string]string, judged func(judge, map[string]string) agents.Result) (a Answer, found bool) {
	agent, err := m.Agents(vip)
	if err != nil {
		return Answer{}, false
	}
	j, ok := agent.(judge)
	if !ok {
		return Answer{}, false
	}
	ours := params
	if names != nil {
		ours = map[string]string{}
	}
	for name, theirs := range names {
		ours[name] = params[theirs]
	}
	r := judged(j, ours)
	if r.Code != agents.ErrConfigured && r.Code != agents.ErrInstalled {
		return Answer{}, false
	}
	if names == nil {
		return Answer{Status: r.Status, Code: r.Code, Reason: r.Reason, Lasting: r.Lasting, Inner: true}, true
	}
	text := strings.NewReplacer("parameter interface", "parameter "+names["interface"], "parameter prefix", "parameter "+names["prefix"],
		"interface = ", names["interface"]+" = ", "prefix = ", names["prefix"]+" = ").Replace(r.Reason)
	return Answer{Status: r.Status, Code: r.Code, Reason: text, Lasting: r.Lasting, Inner: true}, true
}

// AddressesIn are the addresses among the parameters of a configuration's resources.
func AddressesIn(c *policy.Config) map[string]bool {
	out := map[string]bool{}
	if c == nil {
		return out
	}
	for r := range static.All(c.Resources, c.Templates) {
		for _, value := range static.WrittenValues(r.Params) {
			if ip, ok := AddressIn(value); ok {
				out[ip] = true
			}
		}
	}
	return out
}

// AddressIn is the address that a parameter names, with or without a prefix.
func AddressIn(value string) (string, bool) {
	text, _, _ := strings.Cut(value, "/")
	ip, err := netip.ParseAddr(text)
	return ip.Unmap().String(), err == nil
}
