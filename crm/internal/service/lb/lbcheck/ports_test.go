package lbcheck

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAVirtualServerTakesNoPortUnnoticed(t *testing.T) {
	stream, err := net.Listen("tcp4", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	datagrams, err := net.ListenPacket("udp4", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer datagrams.Close()
	apart, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer apart.Close()
	port := func(a net.Addr) string { return a.Network() + a.String()[strings.LastIndex(a.String(), ":"):] }
	tcp, udp, free := port(stream.Addr()), port(datagrams.LocalAddr()), port(apart.Addr())

	resource := func(id, agent string, pairs ...string) policy.Resource {
		var set policy.NVSet
		for i := 0; i < len(pairs); i += 2 {
			set.Pairs = append(set.Pairs, policy.Pair{Name: pairs[i], Value: pairs[i+1]})
		}
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: agents.BuiltIn, Type: agent, Params: []policy.NVSet{set}}
	}
	balancer := func(id, listen string) policy.Resource {
		return resource(id, state.VirtualServerType, "address", "192.0.2.100", "listen", listen, "server", "a=192.0.2.1")
	}
	type list = []policy.Resource
	ip, app := resource("ip", "vip", "ip", "192.0.2.100"), resource("app", "process", "command", "x")
	for name, c := range map[string]struct {
		before, after list
		want          string
	}{
		"a new one":             {list{ip}, list{ip, balancer("lb", tcp)}, "refused"},
		"one more port":         {list{ip, balancer("lb", free)}, list{ip, balancer("lb", free+" "+udp)}, "refused"},
		"the service goes":      {list{ip, app}, list{ip, balancer("lb", tcp)}, "warned"},
		"it listens elsewhere":  {list{ip}, list{ip, balancer("lb", free)}, ""},
		"a new name":            {list{ip, balancer("old", tcp)}, list{ip, balancer("lb", tcp)}, ""},
		"a new address":         {nil, list{ip, balancer("lb", tcp)}, ""},
		"the service is server": {list{ip, app}, list{ip, app, resource("lb", state.VirtualServerType, "address", "192.0.2.100", "listen", tcp, "servers", "app")}, ""},
	} {
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: c.before}
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{}}
		for _, res := range c.before {
			st.Nodes["n1"].History[res.ID] = &state.ResourceHistory{Records: map[string]policy.OpRecord{"last_0": {Operation: policy.TaskStart, Status: policy.OpDone}}}
		}
		r := precheck.Changes(st, time.Now(), st.Config.Policy, &policy.Config{Resources: c.after})
		AskForChange(r, st.Config.Policy, nil)
		answers := make([]precheck.Answer, len(r.Questions["n1"]))
		for i, q := range r.Questions["n1"] {
			if q.Kind() == precheck.AskPorts {
				q.Params["ports"] = strings.ReplaceAll(q.Params["ports"], "192.0.2.100", "127.0.0.2") // no virtual address is on loopback
				answers[i] = TakenPorts(t.Context(), precheck.Machine{}, q)
			}
		}
		r.Take("n1", answers)
		got, found := "", r.Findings(nil)
		if len(found) == 1 && strings.Contains(found[0].Text, fmt.Sprintf("(process %d)", os.Getpid())) {
			got = map[finding.Level]string{finding.Warn: "warned", finding.NeedsForce: "refused"}[found[0].Level]
		}
		if got != c.want || got == "" && len(found) > 0 {
			t.Errorf("%s: %q, want %q: %v", name, got, c.want, found)
		}
	}
}
