package balance

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/cloudflare/ipvs"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/lvs"
	"github.com/holdfast-ha/holdfast/agents/contract"
)

// memoryIPVS stands in for the kernel's IPVS.
type memoryIPVS struct {
	ipvs.Client // nil: the agent must not use the rest

	mu       sync.Mutex
	services []*memoryService
}

type memoryService struct {
	ipvs.Service
	destinations []ipvs.DestinationExtended
}

func (m *memoryIPVS) kernel() kernel {
	return lvs.Kernel{Dial: func() (ipvs.Client, error) { return m, nil }}
}

func (m *memoryIPVS) Info() (ipvs.Info, error) { return ipvs.Info{}, nil }

func (m *memoryIPVS) Services() (all []ipvs.ServiceExtended, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.services {
		all = append(all, ipvs.ServiceExtended{Service: s.Service})
		all[len(all)-1].Flags |= ipvs.ServiceHashed
	}
	return all, nil
}

func (m *memoryIPVS) in(s ipvs.Service, f func(i int, s *memoryService) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, have := range m.services {
		if have.Address == s.Address && have.Port == s.Port && have.Protocol == s.Protocol {
			return f(i, have)
		}
	}
	return syscall.ESRCH
}

func (m *memoryIPVS) CreateService(s ipvs.Service) error {
	if m.in(s, func(int, *memoryService) error { return nil }) == nil {
		return syscall.EEXIST
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.services = append(m.services, &memoryService{Service: s})
	return nil
}

func (m *memoryIPVS) UpdateService(s ipvs.Service) error {
	return m.in(s, func(_ int, have *memoryService) error { have.Service = s; return nil })
}

func (m *memoryIPVS) RemoveService(s ipvs.Service) error {
	return m.in(s, func(i int, _ *memoryService) error { m.services = slices.Delete(m.services, i, i+1); return nil })
}

func (m *memoryIPVS) Destinations(s ipvs.Service) (all []ipvs.DestinationExtended, err error) {
	err = m.in(s, func(_ int, s *memoryService) error { all = slices.Clone(s.destinations); return nil })
	return all, err
}

func (m *memoryIPVS) CreateDestination(s ipvs.Service, d ipvs.Destination) error {
	return m.in(s, func(_ int, s *memoryService) error {
		s.destinations = append(s.destinations, ipvs.DestinationExtended{Destination: d, ActiveConnections: 5})
		return nil
	})
}

func (m *memoryIPVS) at(s ipvs.Service, d ipvs.Destination, f func(i int, s *memoryService)) error {
	return m.in(s, func(_ int, s *memoryService) error {
		i := slices.IndexFunc(s.destinations, func(have ipvs.DestinationExtended) bool { return have.Address == d.Address })
		if i < 0 {
			return syscall.ENOENT
		}
		f(i, s)
		return nil
	})
}

func (m *memoryIPVS) UpdateDestination(s ipvs.Service, d ipvs.Destination) error {
	return m.at(s, d, func(i int, s *memoryService) { s.destinations[i].Destination = d })
}

func (m *memoryIPVS) RemoveDestination(s ipvs.Service, d ipvs.Destination) error {
	return m.at(s, d, func(i int, s *memoryService) { s.destinations = slices.Delete(s.destinations, i, i+1) })
}

func (m *memoryIPVS) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var words []string
	for _, s := range m.services {
		words = append(words, fmt.Sprintf("%s:%d/%#x", s.Protocol, s.Port, uint32(s.Flags)))
		for _, d := range s.destinations {
			words = append(words, fmt.Sprintf("%s*%d", d.Address, d.Weight))
		}
	}
	return strings.Join(words, " ")
}

func TestContractWithIPVSInMemory(t *testing.T) {
	a := New(Config{RunDir: t.TempDir()})
	a.lvs = (&memoryIPVS{}).kernel()
	contract.Test(t, contractSubject(a, "tunnel"))
}

// Every server of the stand-in has five connections.
func TestIPVSInMemory(t *testing.T) {
	m, cluster := &memoryIPVS{}, newCluster()
	lb := newNode(t, cluster, with("method", "direct", "server", "a=10.0.1.1 b=10.0.1.2*2"))
	lb.agent.lvs = m.kernel()
	has := func(want string) {
		t.Helper()
		if lb.expect(agents.Monitor, agents.OK); m.String() != want {
			t.Errorf("got %q, want %q", m, want)
		}
	}
	lb.start()
	has("TCP:443/0x18 10.0.1.1*1 10.0.1.2*2")
	lb.reload("server", "b=10.0.1.2*3 c=10.0.1.3")
	lb.reload("sticky", "true")
	has("TCP:443/0x8 10.0.1.1*0 10.0.1.2*3 10.0.1.3*1")
	if st := lb.status(); st.Servers[0].Connections != 5 {
		t.Errorf("status: %+v", st)
	}
	lb.restartDaemon()
	lb.agent.Join(cluster)
	lb.watch()
	lb.reload("listen", "tcp:80")
	has("TCP:80/0x8 10.0.1.2*3 10.0.1.3*1")
	must(t, m.RemoveService(ipvs.Service{Address: netip.MustParseAddr("10.0.0.100"), Port: 80, Protocol: ipvs.TCP}))
	has("TCP:80/0x8 10.0.1.2*3 10.0.1.3*1")
	lb.event(true)

	cluster.change(func() { cluster.instances = []Server{{Name: "n2", Address: netip.MustParseAddr("10.0.1.2")}} })
	lb.params = with("method", "direct", "listen", "tcp:80", "server", "")
	lb.reload("servers", "web")
	cluster.change(func() { cluster.instances = []Server{{Name: "n3", Address: netip.MustParseAddr("10.0.1.3")}} })
	has("TCP:80/0x18 10.0.1.3*1")
	if lb.expect(agents.Stop, agents.OK); m.String() != "" {
		t.Errorf("the stop left %s", m)
	}
}

func TestAKernelWithoutIPVS(t *testing.T) {
	lb := newNode(t, newCluster(), with("method", "direct", "server", "a=10.0.1.1"))
	lb.agent.lvs = lvs.Kernel{Dial: func() (ipvs.Client, error) { return nil, os.ErrNotExist }}
	want := `method direct: IPVS is not available on this node: load the module ip_vs, or use method = "nat"`
	if r := lb.expect(agents.Start, agents.ErrInstalled); r.Reason != want {
		t.Errorf("start says %q", r.Reason)
	}
	lb.expect(agents.Monitor, agents.NotRunning)
}
