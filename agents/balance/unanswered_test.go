package balance

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestWhenAServerCountsAsSilent(t *testing.T) {
	// A look is "waiting/answered", with a letter for each connection. The answer has a character for each look.
	// With "!" the server refuses the director.
	for story, want := range map[string]string{
		"abc/ abc/":                        ".S",
		"ab/ ab/ ab/":                      "...",
		"!/ !/ !/ /":                       ".SS.",
		"!/ / !/":                          "...",
		"!/x !/xy !/xyz !/xyz":             "...S",
		"abc/ /abc":                        "..",
		"abc/x abc/x abc/x":                "...",
		"a/x abcd/x abcd/x":                "..S",
		"a/x abcd/xy abcd/xy abcde/xyz":    "....",
		"abc/ abc/ / / abc/x abc/x":        ".SSS..",
		"a/x abcd/x abcd/x bcd/ bcd/a / /": "..SS...",
	} {
		server, all, got := netip.MustParseAddrPort("10.0.1.1:80"), suspects{}, ""
		named := func(letters string) (list []netip.AddrPort) {
			for _, letter := range letters {
				list = append(list, netip.AddrPortFrom(server.Addr(), uint16(letter)))
			}
			return list
		}
		for look := range strings.FieldsSeq(story) {
			look, refused := strings.CutPrefix(look, "!")
			waiting, answered, _ := strings.Cut(look, "/")
			all.see(map[netip.AddrPort]nft.Handshakes{server: {Waiting: named(waiting), Answered: named(answered)}}, map[netip.AddrPort]bool{server: refused})
			got += string(".S"[len(all.silent())])
		}
		if got != want {
			t.Errorf("%s: %s, want %s", story, got, want)
		}
	}
}

// connectInVain makes as many attempts as name a server, none of which may succeed.
func (n *network) connectInVain(port uint16) {
	n.t.Helper()
	for range fewestHung {
		if n.client.do(func() error {
			_, err := net.DialTimeout("tcp", netip.AddrPortFrom(n.virtual, port).String(), 50*time.Millisecond)
			return err
		}) == nil {
			n.t.Fatal("a client got through")
		}
	}
}

func TestAServerWithoutAWayBackIsNamed(t *testing.T) {
	n := newNetwork(t, false)
	servers, params := n.three("return", "route", "checks", "tcp interval=500ms pass-after=1")
	params["server"] = list(servers[0])
	back := &netlink.Route{Gw: n.gateway.AsSlice()}
	n.servers.must(func() error { return netlink.RouteDel(back) })
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good)
	n.connectInVain(80)
	const want = "clients sent to a get no answer"
	testenv.Await(t, "the agent tells of it", func() bool { return len(lb.agent.Unanswered()) == 1 })
	if r := lb.expect(agents.Monitor, agents.Degraded); !strings.Contains(r.Reason, want) || !lb.status().Servers[0].Silent || len(lb.agent.Silent()["lb"]) != 1 {
		t.Errorf("the monitor says %q of %+v", r.Reason, lb.status())
	}
	n.servers.must(func() error { return netlink.RouteAdd(back) })
	n.reaches("tcp", 80, "a")
	testenv.Await(t, "that is over", func() bool { return len(lb.agent.Unanswered()) == 0 })
	lb.expect(agents.Monitor, agents.OK)
}

func TestADirectorWithoutARouteToTheClientsSaysSo(t *testing.T) {
	n := newNetwork(t, false)
	servers, params := n.three("checks", "tcp interval=500ms pass-after=1")
	params["server"] = list(servers[0])
	far := netip.MustParseAddr("10.0.5.9")
	n.client.address(netlink.AddrAdd, "out", far)
	n.directors[0].set("ipv4/conf/all/rp_filter", "0")
	n.directors[0].set("ipv4/conf/out/rp_filter", "0")
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good)
	for range fewestHung {
		if n.client.do(func() error {
			dialer := net.Dialer{Timeout: 50 * time.Millisecond, LocalAddr: &net.TCPAddr{IP: far.AsSlice()}}
			_, err := dialer.Dial("tcp", netip.AddrPortFrom(n.virtual, 80).String())
			return err
		}) == nil {
			t.Fatal("a client got through")
		}
	}
	testenv.Await(t, "the agent tells of it", func() bool { return len(lb.agent.Unanswered()) == 1 })
	if r := lb.expect(agents.Monitor, agents.Degraded); !strings.Contains(r.Reason, "no route to the client 10.0.5.9") {
		t.Errorf("the monitor says %q", r.Reason)
	}
}

func TestAClosedPortThatNoCheckAsksIsNamed(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three("checks", "tcp port=8080 interval=500ms pass-after=1")
	at := netip.AddrPortFrom(n.ip("in", 11), 8081)
	params["server"] = "a=" + at.String()
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good)
	testenv.Await(t, "the agent tells of it", func() bool { return len(lb.agent.Unanswered()) == 1 })
	if r := lb.expect(agents.Monitor, agents.Degraded); !strings.Contains(r.Reason, "port refuses connections") {
		t.Errorf("the monitor says %q", r.Reason)
	}
	service := n.servers.listen(at.Addr(), at.Port())
	testenv.Await(t, "that is over", func() bool { return len(lb.agent.Unanswered()) == 0 })
	client, err := net.Dial("tcp", at.String())
	must(t, err)
	defer client.Close()
	first, err := service.Accept()
	must(t, err)
	defer first.Close()
	if first.RemoteAddr().String() != client.LocalAddr().String() {
		t.Error("the service has seen the director's try")
	}
}

func TestAnUnansweredAttemptDoesNotTieItsPortToARemovedServer(t *testing.T) {
	n := newNetwork(t, false)
	servers, params := n.three()
	params["server"] = "nobody=" + netip.AddrPortFrom(n.ip("in", 99), 8080).String()
	lb := newNode(t, newCluster(), params).start()
	connects := func() bool {
		return n.client.do(func() error {
			dialer := net.Dialer{Timeout: 200 * time.Millisecond, LocalAddr: &net.TCPAddr{Port: 20000}} // in the client's own namespace
			conn, err := dialer.Dial("tcp", netip.AddrPortFrom(n.virtual, 80).String())
			if err != nil {
				return err
			}
			return conn.Close()
		}) == nil
	}
	if connects() {
		t.Fatal("a client got through")
	}
	lb.reload("server", list(servers[0]))
	testenv.Await(t, "that port reaches the new server", connects)
}

func TestAServerThatAloneAnswersNoDatagramIsNamed(t *testing.T) {
	n := newNetwork(t, false)
	servers, params := n.three("listen", "udp:80")
	at := netip.AddrPortFrom(n.ip("in", 11), 8081)
	params["server"] = list(servers[1]) + " mute=" + at.String()
	var mute net.PacketConn
	n.servers.must(func() (err error) { mute, err = net.ListenPacket("udp", at.String()); return err })
	defer mute.Close()
	lb := newNode(t, newCluster(), params).start()
	for range 60 {
		n.client.must(func() error {
			conn, err := net.Dial("udp", netip.AddrPortFrom(n.virtual, 80).String())
			if err == nil {
				t.Cleanup(func() { conn.Close() })
				_, err = conn.Write([]byte("?"))
			}
			return err
		})
	}
	testenv.Await(t, "the agent tells of it", func() bool { return len(lb.agent.Silent()["lb"]) > 0 })
	if r := lb.expect(agents.Monitor, agents.Degraded); !strings.Contains(r.Reason, "sent to mute get no answer") {
		t.Errorf("the monitor says %q", r.Reason)
	}
	if st := lb.status(); !st.Servers[0].Answered || st.Servers[1].Answered {
		t.Errorf("the status is %+v", st)
	}
	_, client, err := mute.ReadFrom(make([]byte, 1))
	must(t, err)
	_, err = mute.WriteTo([]byte("!"), client)
	must(t, err)
	testenv.Await(t, "that is over", func() bool { return len(lb.agent.Silent()) == 0 })
}

func TestOneLookTellsVirtualServersApart(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	nobody := netip.AddrPortFrom(n.ip("in", 99), 8080).String()
	other := request("other", map[string]string{"address": params["address"], "listen": "tcp:81", "server": "nobody=" + nobody})
	run := func(action agents.Action) {
		other.Action = action
		if r := lb.agent.Run(t.Context(), other); r.Code != agents.OK {
			t.Fatal(r)
		}
	}
	run(agents.Start)
	defer run(agents.Stop)
	n.reaches("tcp", 80, "a b c")
	n.connectInVain(81)
	testenv.Await(t, "the agent tells of it", func() bool { return len(lb.agent.Silent()) > 0 })
	if got := lb.agent.Silent(); len(got) != 1 || strings.Join(got["other"], " ") != nobody {
		t.Errorf("got %v", got)
	}
}
