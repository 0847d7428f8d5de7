package balance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
)

func request(name string, params map[string]string) agents.Request {
	return agents.Request{
		Resource: name, Node: "n1", Timeout: time.Minute, Params: params,
		Agent: agents.Spec{Class: agents.BuiltIn, Type: "virtual_server"},
	}
}

func contractSubject(a *Agent, method string) contract.Subject {
	n := 0
	return contract.Subject{
		Agent: a,
		New: func(*testing.T) agents.Request {
			n++
			return request(fmt.Sprint("lb", n), map[string]string{
				"address": "10.0.0.100", "listen": fmt.Sprint("tcp:", n), "server": "a=10.0.1.11 b=10.0.1.12*2", "method": method,
			})
		},
		EventWithin: 30 * time.Second,
		Bad: []contract.Bad{
			{Names: "address", Params: map[string]string{"address": "10.0.0.320"}},
			{Names: "listen", Params: map[string]string{"listen": "tcp:70000"}},
			{Names: "server", Params: map[string]string{"server": "a=10.0.1.11 a=10.0.1.12"}},
			{Names: "checks", Params: map[string]string{"checks": "pong"}},
		},
	}
}

func TestContract(t *testing.T) {
	needsNamespace(t)
	a := New(Config{RunDir: t.TempDir()})
	s := contractSubject(a, "nat")
	s.Break = func(t *testing.T, req agents.Request) {
		c := &nftables.Conn{}
		c.DelTable(&nftables.Table{Family: nftables.TableFamilyINet, Name: "holdfast-" + req.Resource})
		must(t, c.Flush())
	}
	if a.lvs.Available() != nil {
		s.Lacks = []contract.Bad{{Names: "IPVS", Params: map[string]string{"method": "direct"}, Lasting: true}}
	}
	contract.Test(t, s)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAKernelWithoutNftables(t *testing.T) {
	lb := newNode(t, newCluster(), with())
	if lb.agent.nft.Available() == nil {
		t.Skip("left out: needs a kernel without nftables, or a user other than root")
	}
	for _, action := range []agents.Action{agents.ValidateAll, agents.Start} {
		if r := lb.expect(action, agents.ErrInstalled); !strings.HasPrefix(r.Reason, "method nat: nftables is not available on this node: ") {
			t.Errorf("%s says %q", action, r.Reason)
		} else {
			t.Log(r.Reason)
		}
	}
	lb.expect(agents.Monitor, agents.NotRunning)
}
