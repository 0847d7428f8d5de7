package precheck

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// narrow is a machine on which an address on lo would take the network away.
type narrow struct{ agents.Agent }

func (narrow) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return &agents.Metadata{Actions: []agents.ActionDef{{Name: string(agents.ValidateAll)}}}, nil
}

func (narrow) Run(context.Context, agents.Request) agents.Result {
	return agents.Result{Status: agents.Done}
}

func (narrow) Isolates(params map[string]string) agents.Result {
	if params["interface"] != "lo" || params["prefix"] != "24" {
		return agents.Result{Status: agents.Done}
	}
	return agents.Result{Status: agents.Done, Code: agents.ErrConfigured, Lasting: true, Reason: "parameter interface: " + params["ip"] + " takes all; write interface = \"eth0\" and prefix = 24"}
}

func (narrow) Rival(_ context.Context, params map[string]string) agents.Result {
	if params["ip"] != "10.0.0.1" {
		return agents.Result{Status: agents.Done}
	}
	return agents.Result{Status: agents.Done, Code: agents.ErrInstalled, Lasting: true, Reason: "parameter ip: a gateway has it"}
}

// TestAddressesOfOthers: what another machine has refuses a change, whichever agent brings it, unless
// the cluster itself has it already.
func TestAddressesOfOthers(t *testing.T) {
	m := Machine{Node: "n1", Agents: func(agents.Spec) (agents.Agent, error) { return narrow{}, nil }}
	theirs := agents.Spec{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}
	questions := []Question{
		{Resource: "a", Agent: vip, Params: map[string]string{"ip": "10.0.0.1"}},
		{Resource: "b", Agent: theirs, Params: map[string]string{"ip": "10.0.0.1"}},
		{Resource: "c", Agent: theirs, Params: map[string]string{"ip": "10.0.0.1"}, Meta: map[string]string{hasAddress: "true"}},
		{Resource: "d", Agent: vip, Params: map[string]string{"ip": "10.0.0.2"}},
	}
	got := m.Answer(t.Context(), questions)
	no := Answer{Finding: AddressInUse, Status: agents.Done, Code: agents.ErrInstalled, Inner: true, Lasting: true, Reason: "parameter ip: a gateway has it"}
	own := no
	own.Reason += ", or check-duplicate = false if the network answers for reserved ones"
	if diff := cmp.Diff([]Answer{own, no, {Status: agents.Done}, {Status: agents.Done}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	c := Case{Resource: "b", Agent: theirs, Answers: map[string]Answer{"n1": no, "n2": no}}
	if found := Judge([]Case{c}); len(found) != 1 || found[0].Level != finding.NeedsForce {
		t.Errorf("%+v", found)
	}
}

// An address that another agent brings cuts a node off as well as one of ours.
func TestAddressesOfOtherAgents(t *testing.T) {
	m := Machine{Node: "n1", Agents: func(agents.Spec) (agents.Agent, error) { return narrow{}, nil }}
	ask := func(agent, address string, nic string) Question {
		return Question{
			Resource: "ip", Agent: agents.Spec{Class: "ocf", Provider: "heartbeat", Type: agent},
			Params: map[string]string{address: "10.0.0.9", "nic": nic, "cidr_netmask": "24"},
		}
	}
	got := m.Answer(t.Context(), []Question{ask("IPaddr2", "ip", "lo"), ask("IPv6addr", "ipv6addr", "lo"), ask("IPaddr2", "ip", ""), ask("Dummy", "ip", "lo")})
	no := Answer{Status: agents.Done, Code: agents.ErrConfigured, Inner: true, Lasting: true, Reason: `parameter nic: 10.0.0.9 takes all; write nic = "eth0" and cidr_netmask = 24`}
	if diff := cmp.Diff([]Answer{no, no, {Status: agents.Done}, {Status: agents.Done}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	c := Case{Resource: "ip", Agent: agents.Spec{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}, Answers: map[string]Answer{"n1": no}, More: true}
	if found := Judge([]Case{c}); len(found) != 1 || found[0].Level != finding.Refuse {
		t.Errorf("%+v", found)
	}
}
