package balance

import (
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-ha/holdfast/agents"
)

func repeated(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i+1)
	}
	return b.String()
}

func with(pairs ...string) map[string]string {
	params := map[string]string{"address": "10.0.0.100", "listen": "tcp:443", "server": "a=10.0.1.11:8443 b=10.0.1.12*2"}
	for i := 0; i < len(pairs); i += 2 {
		params[pairs[i]] = pairs[i+1]
	}
	return params
}

func TestEachMistakeHasOneMessage(t *testing.T) {
	for want, params := range map[string]map[string]string{
		`server: a is listed twice`: with("server", "a=10.0.1.11 a=10.0.1.12"),
		`server: a and b have the same address 10.0.1.11:443; list the server once`: with("server", "a=10.0.1.11 b=10.0.1.11:443"),
		`server: a: the port "65536" is not a number from 1 to 65535`:               with("server", "a=10.0.1.11:65536"),
		`server: a: the weight "-1" is not a number from 0 to 65535`:                with("server", "a=10.0.1.11*-1"),
		`server: a: "app.example" is not an IP address`:                             with("server", "a=app.example:80"),
		`server: a: "127.0.0.1" cannot be routed`:                                   with("server", "a=127.0.0.1"),
		`server: a: 10.0.0.100 is the virtual address itself`:                       with("server", "a=10.0.0.100"),
		`must both be IPv4 or both IPv6`:                                            with("server", "a=[fd00::1]:80"),
		`server: "10.0.1.11" is not NAME=IP[:PORT][*WEIGHT]`:                        with("server", "10.0.1.11"),
		`server: 129 servers exceed the limit of 128`:                               with("server", repeated("s%d=10.0.1.%[1]d ", 129)),
		`server: a: the method direct cannot change the port to 8443`:               with("method", "direct"),
		`slots: the number of slots "9" is not a number from 4093`:                  with("slots", "9"),
		`slots: the method tunnel uses the IPVS table`:                              with("slots", "8000", "method", "tunnel", "server", "a=10.0.1.11"),
		`server is missing`: with("server", ""),
		`servers: a clone and a list of servers cannot be combined`:  with("servers", "web"),
		`port: this port applies only to a clone`:                    with("port", "80"),
		`port: the port "0" is not`:                                  with("server", "", "servers", "web", "port", "0"),
		`address: "10.0.0.100/24" is not an IP address`:              with("address", "10.0.0.100/24"),
		`listen: "tcp:70000": the port "70000" is not`:               with("listen", "tcp:70000"),
		`listen: "443": specify protocol and port`:                   with("listen", "443"),
		`listen: "tcp:9-8": the range ends before it begins`:         with("listen", "tcp:9-8"),
		`listen: tcp:80-90 and tcp:85 have a port in common`:         with("listen", "tcp:80-90 udp:85 tcp:85"),
		`listen: 65535 ports exceed the limit of 1024`:               with("listen", "tcp:1-65535"),
		`listen: 33 items exceed the limit of 32`:                    with("listen", repeated("tcp:%d ", 33)),
		`did you mean "masquerade"?`:                                 with("return", "masquarade"),
		`quorum: a quorum of 3 can never be reached with 2 servers`:  with("quorum", "3"),
		`all-failed: the value "sorry" needs a fallback server`:      with("all-failed", "sorry"),
		`sorry: 10.0.1.12:80 is already used by the server b`:        with("sorry", "10.0.1.12:80"),
		`checks: 16 checks for each of 128 servers exceed the limit`: with("server", repeated("s%d=10.0.1.%[1]d ", 128), "checks", repeated("; tcp port=%d", 16)[2:]),
	} {
		if _, problems := Parse(params); len(problems) != 1 || !strings.Contains(problems[0].Text, want) {
			t.Errorf("got %q, want one problem with %q", agents.Sentence(problems), want)
		}
	}
}

func TestParse(t *testing.T) {
	s, problems := Parse(with("address", "FD00::64", "listen", " UDP:53\ttcp:80-81\r\n", "server", "a=[fd01::1]:8080*0 b=fd01::2 c=[fd01::3]*7", "sorry", "[fd01::9]:80"))
	got := fmt.Sprintf("%v %v %v %v %v %v %v", problems, s.Address, s.Listen, s.Servers, *s.Sorry, s.AllFailed, s.Target(s.Servers[1]))
	want := "[] fd00::64 [tcp:80-81 udp:53] [{a fd01::1 8080 0} {b fd01::2 0 1} {c fd01::3 0 7}] {sorry fd01::9 80 1} sorry {fd01::2 80}"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAdviceNamesTheSetting(t *testing.T) {
	good := fstest.MapFS{}
	for name, value := range map[string]string{"ipv4/ip_forward": "1", "netfilter/nf_conntrack_count": "799", "netfilter/nf_conntrack_max": "1000"} {
		good["net/"+name] = &fstest.MapFile{Data: []byte(value + "\n")}
	}
	s, _ := Parse(with())
	if advice := settingsAdvice(s, true, good); advice != nil {
		t.Errorf("good settings get advice: %q", advice)
	}
	for _, c := range [][3]string{
		{"ipv4/ip_forward", "0", "set net.ipv4.ip_forward = 1"},
		{"netfilter/nf_conntrack_tcp_loose", "0", "set net.netfilter.nf_conntrack_tcp_loose = 1"},
		{"netfilter/nf_conntrack_count", "800", "80 % full, and drops new connections when it is full: raise net.netfilter.nf_conntrack_max"},
	} {
		bad := maps.Clone(good)
		bad["net/"+c[0]] = &fstest.MapFile{Data: []byte(c[1])}
		if advice := settingsAdvice(s, true, bad); len(advice) != 1 || !strings.Contains(advice[0], c[2]) {
			t.Errorf("%s = %s: %q", c[0], c[1], advice)
		}
	}
}

func TestAnUnreachableServerIsNamed(t *testing.T) {
	newNetwork(t, false)
	lb := newNode(t, newCluster(), with("server", "a=10.0.1.11 far=10.9.9.9"))
	if r := lb.expect(agents.Start, agents.OK); !strings.HasPrefix(r.Reason, "this node has no route to the server far (10.9.9.9)") {
		t.Errorf("start says %q", r.Reason)
	}
}

func TestLimitsOfANode(t *testing.T) {
	a := New(Config{})
	large, _ := Parse(with("server", repeated("s%d=10.0.1.%[1]d ", 100), "checks", repeated("; tcp port=%d", 20)[2:]))
	small, _ := Parse(with("checks", "tcp"))
	must(t, a.admit("large", large))
	must(t, a.admit("large", large))
	if err := a.admit("small", small); err == nil || !strings.Contains(err.Error(), "2002 server checks") {
		t.Errorf("too many checks: %v", err)
	}
	for i := 1; i < MaxVirtualServers; i++ {
		must(t, a.admit(fmt.Sprint(i), Service{}))
	}
	if err := a.admit("last", Service{}); err == nil || !strings.Contains(err.Error(), "100 virtual servers") {
		t.Errorf("too many virtual servers: %v", err)
	}
}

func TestAdviceOnUnevenShares(t *testing.T) {
	s := Service{Address: netip.MustParseAddr("192.0.2.1"), Method: "nat"}
	for i := range byte(MaxServers) {
		s.Servers = append(s.Servers, Server{Address: netip.AddrFrom4([4]byte{10, 0, 0, i + 1}), Port: 80, Weight: 1})
	}
	for _, c := range []struct {
		way   Return
		slots int
		want  string
	}{{"route", 0, "uneven by up to 44 %; slots = 16384 reduces that to 19 %"}, {"route", 16384, ""}, {"masquerade", 0, ""}} {
		s.Return, s.Slots = c.way, c.slots
		if got := strings.Join(sharesAdvice(s), ""); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestATrialAsksThePortsThatNoCheckAsks(t *testing.T) {
	for _, c := range [][4]string{
		{"udp:53", "a=10.0.1.1:5300", "http port=8080", "http udp"},
		{"udp:53 tcp:53", "a=10.0.1.1", "http port=8080", "http tcp udp"},
		{"udp:53 tcp:53", "a=10.0.1.1", "udp", "udp tcp"},
		{"udp:53", "a=10.0.1.1", "dns name=example.org", "dns"},
		{"udp:53", "a=10.0.1.1", "exec command=true", "exec"},
		{"udp:5000-5010", "a=10.0.1.1", "tcp port=22", "tcp"},
		{"tcp:80 udp:443", "a=10.0.1.1", "http", "http"},
	} {
		s, problems := Parse(map[string]string{"address": "10.0.0.100", "listen": c[0], "server": c[1], "checks": c[2]})
		var kinds []string
		for _, one := range s.TrialChecks(s.Servers) {
			kinds = append(kinds, string(one.Kind))
		}
		if got := strings.Join(kinds, " "); got != c[3] || len(problems) > 0 {
			t.Errorf("%q: got %s, %v", c, got, problems)
		}
	}
}
