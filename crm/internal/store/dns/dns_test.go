package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// sample has the stopped resource "idle", three registrations of "shop", and 1,000 of "many".
func sample() *Copy {
	s := state.New()
	s.Config.Cluster.Coordination = &settings.Coordination{Domain: "prod.internal"}
	s.Config.Policy.Resources = []policy.Resource{{ID: "idle", Kind: policy.Primitive}}
	ops := []kv.Op{{Grant: &kv.Session{ID: 1, TTL: 10}}}
	register := func(name, address string, port int) {
		key, value := fmt.Appendf(nil, "/names/%s/%d", name, len(ops)), fmt.Appendf(nil, `{"address": %q, "port": %d}`, address, port)
		ops = append(ops, kv.Op{Txn: kv.Single(&pb.PutRequest{Key: key, Value: value, Lease: 1})})
	}
	register("shop", "192.0.2.7", 80)
	register("shop", "192.0.2.7", 81)
	register("shop", "2001:db8::7", 0)
	for i := range 1000 {
		register("many", fmt.Sprintf("2001:db8::%x", i+1), 80)
	}
	store, _ := kv.New().Apply(kv.Batch{Ops: ops}, lane.Cluster{State: s}, false)
	return &Copy{State: s, Store: store, Joined: true}
}

func (c *Copy) server() *Server { return NewServer(func() Copy { return *c }) }

func query(name string, typ dnsmessage.Type) dnsmessage.Message {
	return dnsmessage.Message{Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(name), Type: typ, Class: dnsmessage.ClassINET}}}
}

func withEDNS(m dnsmessage.Message, size int, version uint32) dnsmessage.Message {
	m.Additionals = append(m.Additionals, dnsmessage.Resource{
		Header: dnsmessage.ResourceHeader{Name: dnsmessage.MustNewName("."), Class: dnsmessage.Class(size), TTL: version << 16}, Body: &dnsmessage.OPTResource{},
	})
	return m
}

func packed(t testing.TB, m dnsmessage.Message) []byte {
	b, err := m.Pack()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func ask(t *testing.T, s *Server, m dnsmessage.Message, overTCP bool) (reply dnsmessage.Message, size int) {
	b := s.answer(packed(t, m), overTCP)
	if err := reply.Unpack(b); err != nil {
		t.Fatal(err)
	}
	return reply, len(b)
}

func shown(m dnsmessage.Message) string {
	words := []string{strings.TrimPrefix(m.RCode.String(), "RCode")}
	if m.Authoritative {
		words = append(words, "aa")
	}
	for section, records := range [][]dnsmessage.Resource{m.Answers, m.Authorities, m.Additionals} {
		for _, r := range records {
			var text string
			switch b := r.Body.(type) {
			case *dnsmessage.AResource:
				text = fmt.Sprint(netip.AddrFrom4(b.A), "/", r.Header.TTL)
			case *dnsmessage.AAAAResource:
				text = fmt.Sprint(netip.AddrFrom16(b.AAAA), "/", r.Header.TTL)
			case *dnsmessage.SRVResource:
				text = fmt.Sprint(b.Target, ":", b.Port, "/", r.Header.TTL)
			case *dnsmessage.SOAResource:
				text = fmt.Sprint("SOA/", r.Header.TTL, "/", b.MinTTL)
			case *dnsmessage.NSResource:
				text = b.NS.String()
			case *dnsmessage.OPTResource:
				text = fmt.Sprint("OPT", r.Header.TTL>>24)
			}
			words = append(words, []string{"", "^", "+"}[section]+text)
		}
	}
	return strings.Join(words, " ")
}

func TestAnswers(t *testing.T) {
	const (
		a, aaaa, srv    = dnsmessage.TypeA, dnsmessage.TypeAAAA, dnsmessage.TypeSRV
		noData, unknown = "Success aa ^SOA/1/1", "NameError aa ^SOA/1/1"
		ports           = "Success aa 192-0-2-7.shop.prod.internal.:80/1 192-0-2-7.shop.prod.internal.:81/1 +192.0.2.7/1"
	)
	shop := func(change func(*dnsmessage.Message)) dnsmessage.Message {
		m := query("shop.prod.internal.", a)
		change(&m)
		return m
	}
	s := sample().server()
	for _, c := range []struct {
		query dnsmessage.Message
		want  string
	}{
		{query("sHoP.Prod.internal.", a), "Success aa 192.0.2.7/1"},
		{query("shop.prod.internal.", aaaa), "Success aa 2001:db8::7/1"},
		{query("shop.prod.internal.", srv), ports},
		{query("_shop._tcp.prod.internal.", srv), ports},
		{query("_http._tcp.shop.prod.internal.", srv), ports},
		{query("192-0-2-7.shop.prod.internal.", a), "Success aa 192.0.2.7/1"},
		{query("192-0-2-8.shop.prod.internal.", a), unknown},
		{query("_tcp.shop.prod.internal.", a), noData},
		{query("_tcp.prod.internal.", a), noData},
		{query("shop.prod.internal.", dnsmessage.TypeMX), noData},
		{query("idle.prod.internal.", a), noData},
		{query("nobody.prod.internal.", a), unknown},
		{query("prod.internal.", dnsmessage.TypeSOA), "Success aa SOA/1/1"},
		{query("prod.internal.", a), noData},
		{query("prod.internal.", dnsmessage.TypeAXFR), "Refused"},
		{query("shop.notprod.internal.", a), "Refused"},
		{query(".", dnsmessage.TypeNS), "Refused"},
		{shop(func(m *dnsmessage.Message) { m.Questions[0].Class = dnsmessage.ClassCHAOS }), "Refused"},
		{shop(func(m *dnsmessage.Message) { m.OpCode = 5 }), "NotImplemented"},
		{shop(func(m *dnsmessage.Message) { m.Questions = nil }), "FormatError"},
		{shop(func(m *dnsmessage.Message) { m.Questions = append(m.Questions, m.Questions...) }), "FormatError"},
		{withEDNS(query("shop.prod.internal.", a), 4096, 0), "Success aa 192.0.2.7/1 +OPT0"},
		{withEDNS(query("shop.prod.internal.", a), 4096, 1), "Success +OPT1"},
	} {
		if reply, _ := ask(t, s, c.query, false); shown(reply) != c.want {
			t.Errorf("%v: %s, want %s", c.query.Questions, shown(reply), c.want)
		}
	}
	if s.answer(packed(t, shop(func(m *dnsmessage.Message) { m.Response = true })), false) != nil {
		t.Error("a reply is answered")
	}
}

func TestTheZoneNamesItsServers(t *testing.T) {
	c := sample()
	c.State.Nodes = map[string]*state.Node{"n1": {}}
	c.View.Members = make([]core.MemberView, 2)
	c.View.Members[0].Name, c.View.Members[0].Addresses = "n1", []string{"192.0.2.1:7413"}
	c.View.Members[1].Name, c.View.Members[1].Addresses = "witness", []string{"192.0.2.2:7414"}
	for listen, want := range map[string]string{
		"127.0.0.1:53": "127.0.0.1/1",
		"0.0.0.0:53":   "192.0.2.1/1",
		"127.0.0.1:53 [::]:53 192.0.2.53:53 192.0.2.54:5353": "192.0.2.53/1",
	} {
		c.State.Config.Cluster.Coordination.DNS = strings.Fields(listen)
		ns, _ := ask(t, c.server(), query("prod.internal.", dnsmessage.TypeNS), false)
		a, _ := ask(t, c.server(), query("prod.internal.", dnsmessage.TypeA), false)
		if shown(ns) != "Success aa prod.internal. +"+want || shown(a) != "Success aa "+want {
			t.Errorf("%s: got %q and %q, want the address %s", listen, shown(ns), shown(a), want)
		}
	}
}

func TestTheDOBitIsCopied(t *testing.T) {
	for _, flags := range []uint32{0, 1 << 15} {
		q := withEDNS(query("shop.prod.internal.", dnsmessage.TypeA), 4096, 0)
		q.Additionals[0].Header.TTL = flags
		if reply, _ := ask(t, sample().server(), q, false); reply.Additionals[0].Header.TTL != flags {
			t.Errorf("flags %#x: got %v", flags, reply.Additionals)
		}
	}
}

func TestALongAnswerIsTruncated(t *testing.T) {
	s, many := sample().server(), query("many.prod.internal.", dnsmessage.TypeSRV)
	for _, c := range []struct {
		query   dnsmessage.Message
		overTCP bool
		most    int
	}{{many, false, 512}, {withEDNS(many, 0, 0), false, 512}, {withEDNS(many, 900, 0), false, 900}, {withEDNS(many, 4096, 0), false, 1232}, {many, true, 65535}} {
		if reply, size := ask(t, s, c.query, c.overTCP); size > c.most || size < c.most/2 || reply.Truncated == c.overTCP || len(reply.Additionals) != len(c.query.Additionals) {
			t.Errorf("at most %d bytes: %d, with %+v", c.most, size, reply.Header)
		}
	}
}

func TestANodeThatCanNotKnowFails(t *testing.T) {
	for _, c := range []struct {
		story  string
		change func(*Copy)
		name   string
		rcode  dnsmessage.RCode
		status int
	}{
		{"an election", func(c *Copy) { c.CutOff = time.Now() }, "shop", dnsmessage.RCodeSuccess, 200},
		{"no leader", func(c *Copy) { c.CutOff = time.Now().Add(-maxStale) }, "shop", dnsmessage.RCodeServerFailure, 503},
		{"just started", func(c *Copy) { c.Joined = false }, "nobody", dnsmessage.RCodeServerFailure, 503},
		{"a broken store", func(c *Copy) { c.Store = nil }, "shop", dnsmessage.RCodeServerFailure, 503},
		{"which resources do not need", func(c *Copy) { c.Store = nil }, "idle", dnsmessage.RCodeSuccess, 200},
		{"all is well", func(*Copy) {}, "nobody", dnsmessage.RCodeNameError, 404},
	} {
		known, page := sample(), httptest.NewRecorder()
		c.change(known)
		reply, _ := ask(t, known.server(), query(c.name+".prod.internal.", dnsmessage.TypeA), false)
		known.server().ServeHTTP(page, httptest.NewRequest("GET", "/names/"+c.name, nil))
		if reply.RCode != c.rcode || page.Code != c.status {
			t.Errorf("%s: %v and %d %s", c.story, reply.RCode, page.Code, page.Body)
		}
	}
}

func TestTheTableIsMadeOnceForEachState(t *testing.T) {
	c := sample()
	s, next := c.server(), *c.State
	first := s.tableOf(*c)
	if c.Store = kv.New(); s.tableOf(*c) != first {
		t.Error("it is made again")
	}
	if c.State = &next; s.tableOf(*c) == first {
		t.Error("it is kept for another state")
	}
}

// Go's resolver asks by TCP after a truncated answer.
func TestGosResolver(t *testing.T) {
	free, err := net.Listen("tcp4", "127.53.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().String()
	free.Close()
	serve, err := sample().server().Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() { serve(t.Context()) })
	r := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
	if all, err := r.LookupNetIP(t.Context(), "ip6", "many.prod.internal."); len(all) != 1000 {
		t.Errorf("%d addresses: %v", len(all), err)
	}
	if _, all, err := r.LookupSRV(t.Context(), "shop", "tcp", "prod.internal."); len(all) != 2 {
		t.Errorf("%d services: %v", len(all), err)
	}
}

func TestAReplyComesFromTheAddressThatWasAsked(t *testing.T) {
	runtime.LockOSThread() // the thread and its namespace end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		testenv.Missing(t, "needs a network namespace: %v", err)
	}
	if out, err := exec.Command("sh", "-c", "ip link set lo up && ip address add 2001:db8::53/128 dev lo nodad").CombinedOutput(); err != nil {
		t.Fatalf("%s: %v", out, err)
	}
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	s := sample().server()
	s.resolvConf = t.TempDir() + "/resolv.conf"
	if err := os.WriteFile(s.resolvConf, []byte("nameserver 127.0.0.53\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Listen("0.0.0.0:53"); !errors.Is(err, errStubResolver) {
		t.Fatalf("the server takes the port of systemd-resolved: %v", err)
	}
	s.resolvConf = os.DevNull
	for _, address := range []string{"0.0.0.0:53", "[::]:53", "192.0.2.53:5353"} { // the last one is on another node
		serve, err := s.Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		work.Go(func() { serve(t.Context()) })
	}
	for from, to := range map[string]string{"127.0.0.1": "127.0.0.53", "::1": "2001:db8::53"} {
		conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(from)}, &net.UDPAddr{IP: net.ParseIP(to), Port: 53})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, sent := conn.Write(packed(t, query("shop.prod.internal.", dnsmessage.TypeA)))
		limited := conn.SetDeadline(time.Now().Add(20 * time.Second))
		if _, err := conn.Read(make([]byte, maxUDP)); errors.Join(sent, limited, err) != nil {
			t.Error(to, sent, limited, err)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	whole := packed(f, withEDNS(query("_shop._tcp.prod.internal.", dnsmessage.TypeSRV), 512, 0))
	for i := range len(whole) + 1 {
		f.Add(whole[:i])
	}
	s := sample().server()
	f.Fuzz(func(t *testing.T, query []byte) {
		var reply dnsmessage.Message
		if b := s.answer(query, false); b != nil && (len(b) > maxUDP || reply.Unpack(b) != nil || !reply.Response) {
			t.Errorf("the reply is %x", b)
		}
	})
}

func BenchmarkAnswer(b *testing.B) {
	s := sample().server()
	for _, name := range []string{"idle", "shop", "many"} {
		q := packed(b, query(name+".prod.internal.", dnsmessage.TypeAAAA))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				s.answer(q, false)
			}
		})
	}
}
