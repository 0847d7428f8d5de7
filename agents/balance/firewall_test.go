package balance

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A wall is a firewall, with what is to be said of it. In its rules, addresses are those of IPv4, and are
// translated for IPv6.
type wall struct {
	name, rules string
	said        string // a pattern for all objections; "!" begins a certain one, and "?" another
	hangs       bool   // the client gets no connection
	local       bool   // the server is on the director
	route       bool
}

func chainOf(hook, policy, rules string) string {
	return fmt.Sprintf("chain %s { type filter hook %[1]s priority 0; policy %s; %s; }\n", hook, policy, rules)
}

func closed(hook, rules string) string {
	return chainOf(hook, "drop", "meta l4proto ipv6-icmp accept; iif lo accept; ct state established,related accept; "+rules)
}

func blockList(n int) (rules string) {
	for i := range n {
		rules += fmt.Sprintf("ip saddr 10.0.0.%d tcp sport %d drop; ", 10+i%80, 1+i)
	}
	return rules
}

const byPolicy = `!the policy of the firewall's chain 'inet fw forward' drops the connections of lb to .*:8080: add 'ct status dnat accept' there`

var walls = []wall{
	{name: "open", rules: chainOf("forward", "accept", "ct state invalid drop")},
	{name: "closed", rules: closed("forward", "counter"), hangs: true, said: byPolicy},
	{name: "open for translated", rules: closed("forward", "ct status dnat accept") + closed("input", "tcp dport 22 accept")},
	{name: "open for the virtual port", rules: closed("forward", "tcp dport 80 accept"), hangs: true, said: byPolicy},
	{name: "open for the servers' port", rules: closed("forward", `iifname "ou*" oif "in" ip daddr 10.0.1.0/24 tcp dport { 22, 8000-9000 } accept`)},
	{name: "open for the servers' way out", rules: closed("forward", `ip saddr 10.0.1.0/24 accept; iifname "in" accept`), hangs: true, said: byPolicy},
	{name: "no answers", rules: chainOf("forward", "drop", "tcp dport 8080 accept"), hangs: true, said: `!.*: add 'ct state established accept' there`},
	{
		name: "allow list that stops the answers", rules: chainOf("forward", "accept", "meta l4proto tcp ct original proto-dst 80 ip saddr != 10.0.0.9 drop"),
		hangs: true, said: `!.*: add 'ct state established accept' before it`,
	},
	{name: "concatenation", rules: closed("forward", "ip daddr . tcp dport { 10.0.1.0/24 . 8000-8090 } accept")},
	{name: "another concatenation", rules: closed("forward", "ip daddr . tcp dport { 10.0.1.0/24 . 8081-8090 } accept"), hangs: true, said: byPolicy},
	{
		name: "maps and jumps", hangs: true,
		rules: "chain no { reject; }\nchain idle { return; }\nchain zone { jump idle; goto no; }\n" +
			chainOf("forward", "accept", `ct state vmap { established : accept, invalid : drop }; iifname vmap { "out" : jump zone, "in" : accept }`),
		said: `!the rule with handle \d+ in 'nft -a list chain inet fw no' drops the connections of lb to .*: add 'ct status dnat accept' before it`,
	},
	{name: "limits", rules: closed("forward", "ct state new meter m { ip saddr limit rate over 50/second } drop; limit rate 100/second accept")},
	{name: "allow list", rules: closed("forward", "meta l4proto tcp ct original proto-dst 80 ip saddr != 10.0.0.9 drop; ct status dnat accept")},
	{name: "allow list behind a long block list", rules: closed("forward", blockList(300)+"ip saddr 10.0.0.9 tcp dport 8080 accept")},
	{name: "closed behind a long block list", rules: closed("forward", blockList(300)+"counter"), hangs: true, said: byPolicy},
	{name: "allow list in a set", rules: closed("forward", "ip saddr { 10.0.0.9, 10.0.0.77 } tcp dport 8080 accept")},
	{name: "one client may do anything", rules: closed("forward", "ip saddr 10.0.0.9 accept"), said: `\?.* except from some addresses, such as .*9: .*`},
	{name: "unknown test", rules: closed("forward", "meta length < 2000 accept"), said: `\?the rule with handle \d+ .* could not be analyzed.*`},
	{name: "unknown test that decides nothing", rules: closed("forward", "meta length < 2000 accept; ct status dnat accept")},
	{name: "mark that nothing sets", rules: closed("forward", "meta mark 7 accept"), hangs: true, said: byPolicy},
	{
		name: "untracked", rules: "chain raw { type filter hook prerouting priority raw; ip daddr 10.0.0.100 tcp dport 80 notrack; }\n",
		hangs: true, said: `!.* disables connection tracking for lb.*`,
	},
	{name: "reverse path", rules: chainOf("prerouting", "accept", "meta l4proto tcp fib saddr . iif oif missing drop; tcp dport 80 drop")},
	{
		name: "takeover", rules: closed("forward", "ct status dnat accept"), route: true,
		said: `!.* drops established connections of lb when this node takes them over: add 'ip6? saddr \S+ tcp sport 8080 accept' there`,
	},
	{
		name: "only SYN begins", rules: chainOf("forward", "accept", "ct state new tcp flags & (syn|ack) != syn drop"), route: true,
		said: `!.* when this node takes them over: add 'ct status dnat accept' and '.* sport 8080 accept' before it`,
	},
	{
		name: "server on the director", rules: closed("input", "tcp dport 80 accept"), local: true, hangs: true,
		said: `!the policy of the firewall's chain 'inet fw input' drops the connections of lb to .*: add 'ct status dnat accept' there`,
	},
	{
		name: "allow list in input", rules: chainOf("input", "accept", "ip daddr 10.0.0.100 tcp dport 80 ip saddr != 10.0.0.50 drop"),
		said: `!the rule .* input' blocks some clients from .*:80, but does not apply to clients of lb: add a drop rule at the top of the forward chain.*`,
	},
	{
		name: "allow list in a closed input", rules: closed("input", "ip saddr 10.0.0.50 ip daddr 10.0.0.100 tcp dport 80 accept"),
		said: `!the policy .* input' blocks some clients from .*`,
	},
	{
		name: "allow list in both",
		rules: chainOf("input", "accept", "ip daddr 10.0.0.100 tcp dport 80 ip saddr != 10.0.0.9 drop") +
			chainOf("forward", "accept", "meta l4proto tcp ct original proto-dst 80 ct original ip saddr != 10.0.0.9 drop"),
	},
	{name: "block list in input", rules: closed("input", "ip saddr 10.0.0.9 drop; tcp dport 80 accept"), said: `\?.* blocks some clients, but does not apply to clients of lb.*`},
	{name: "input for own addresses only", rules: closed("input", "fib daddr type != local drop; ip saddr 10.0.0.2 accept")},
	{name: "input for listed addresses only", rules: closed("input", "ip daddr != 10.0.0.100 drop")},
	{name: "input for peers only", rules: closed("input", "ip saddr 10.0.0.2 accept; tcp dport 22 limit rate 3/minute accept")},
}

var forIPv6 = strings.NewReplacer("ip saddr", "ip6 saddr", "ip daddr", "ip6 daddr", "10.0.1.0/24", "fd01::/120", "10.0.0.100", "fd00::64", "10.0.0.", "fd00::")

// Each firewall is loaded into the kernel, and a client shows whether the objections are true. Then their remedies are tried.
func TestFirewallsAreJudgedAsTheKernelTreatsClients(t *testing.T) {
	needsProgram(t, "nft")
	bothFamilies(t, func(t *testing.T, n *network) {
		remote, local := n.serve(n.servers, "a", 11, 8080), n.serve(n.directors[0], "here", 12, 8080)
		for _, w := range walls {
			if n.ipv6 && forIPv6.Replace(w.rules) == w.rules && !w.route {
				continue
			}
			t.Run(w.name, func(t *testing.T) {
				if n.ipv6 {
					w.rules = forIPv6.Replace(w.rules)
				}
				run(t, "nft", "table inet fw {\n"+w.rules+"}")
				defer run(t, "nft", "delete table inet fw")
				n.tries(t, w, map[bool]*backend{false: remote, true: local}[w.local], func(chain, handle, rule string) {
					if handle == "" {
						run(t, "nft", "add rule "+chain+" "+rule)
					} else {
						run(t, "nft", "insert rule "+chain+" handle "+handle+" "+rule)
					}
				})
			})
		}
	})
}

func TestRulesOfIptablesAreJudged(t *testing.T) {
	needsProgram(t, "iptables-nft")
	n := newNetwork(t, false)
	server := n.serve(n.servers, "a", 11, 8080)
	const dropped = `!.* 'ip filter FORWARD' drops the connections of lb to .*: add '-m conntrack --ctstate DNAT -j ACCEPT' there`
	for _, w := range []wall{
		{rules: "-o docker0 -j ACCEPT", hangs: true, said: dropped},
		{rules: "-p tcp -m multiport --dports 22,8000:8080 -m comment --comment web -j ACCEPT"},
		{rules: "-p tcp -m multiport --dports 22,8000:8079,8081 -j ACCEPT", hangs: true, said: dropped},
		{rules: "-p tcp --syn --dport 8080 -m state --state NEW -m limit --limit 50/s -j ACCEPT"},
		{rules: "-m conntrack ! --ctstate DNAT -j ACCEPT", hangs: true, said: dropped},
		{rules: "-m conntrack --ctproto tcp --ctorigdst 10.0.0.96/28 --ctorigdstport 80 -j ACCEPT"},
		{rules: "-m conntrack --ctorigdst 10.0.0.100 --ctorigdstport 81:90 -j ACCEPT", hangs: true, said: dropped},
		{rules: "-m conntrack --ctorigdst 10.0.0.101 -j ACCEPT", hangs: true, said: dropped},
		{rules: "-m addrtype --dst-type LOCAL -j ACCEPT", hangs: true, said: dropped},
		{rules: "-m addrtype ! --dst-type LOCAL -j ACCEPT"},
		{rules: "-m length --length 1:2000 -j ACCEPT", said: `\?.* could not be analyzed.*`},
		{rules: "-m conntrack --ctstate DNAT -j ACCEPT", route: true, said: `!.* add '-s 10.0.1.11 -p tcp -m multiport --sports 8080 -j ACCEPT' there`},
	} {
		t.Run(w.rules, func(t *testing.T) {
			add := func(_, _, rule string) { run(t, "iptables-nft", strings.Fields("-A FORWARD "+rule)...) }
			defer run(t, "nft", "delete table ip filter")
			run(t, "iptables-nft", "-P", "FORWARD", "DROP")
			add("", "", "-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT")
			add("", "", w.rules)
			n.tries(t, w, server, add)
		})
	}
}

// The takeover rule is enough for all connections to outlive a move.
func TestConnectionsOutliveTheirDirectorBehindAClosedFirewall(t *testing.T) {
	needsProgram(t, "nft")
	n := newNetwork(t, false)
	_, params := n.three("return", "route")
	for _, d := range n.directors {
		rules := closed("forward", "ct status dnat accept; ip saddr { 10.0.1.11, 10.0.1.12, 10.0.1.13 } tcp sport 8080 accept")
		d.must(exec.Command("nft", "table inet fw {\n"+rules+"}").Run)
	}
	defer run(t, "nft", "delete table inet fw")
	if said := objectionsTo(Site{Resource: "lb", Params: params}); said != "" {
		t.Error(said)
	}
	moves(t, n, params)
}

func TestABackupIsJudgedWithTheAddressesThatItWouldGet(t *testing.T) {
	needsProgram(t, "nft")
	n := newNetwork(t, false)
	n.sink(0)
	run(t, "nft", "table inet fw {\n"+closed("input", "counter")+closed("forward", `iifname "out" ct status dnat accept`)+"}")
	defer run(t, "nft", "delete table inet fw")
	site := Site{Resource: "lb", Params: map[string]string{"address": "10.0.0.100", "listen": "tcp:80", "server": "a=10.0.1.11", "sorry": "10.0.1.100"}}
	expect := func(pattern string) {
		t.Helper()
		if said := objectionsTo(site); !regexp.MustCompile("^" + pattern + "$").MatchString(said) {
			t.Errorf("got %q, want %q", said, pattern)
		}
	}
	expect("")
	site.Floating = []netip.Addr{n.virtual, n.gateway}
	expect(`!.* input' drops the connections of lb to 10.0.1.100:80: .*`)
	site.VirtualMAC = site.Floating[:1]
	expect(`!.* forward' drops the connections of lb to 10.0.1.11:80: .*\n!.* input' drops .*`)
}

func TestARemedyKeepsAnAllowListInForce(t *testing.T) {
	needsProgram(t, "nft")
	newNetwork(t, false)
	run(t, "nft", "table inet fw {\n"+closed("forward", "ip saddr 10.0.0.77 tcp dport 81 accept")+"}")
	defer run(t, "nft", "delete table inet fw")
	said := objectionsTo(Site{Resource: "lb", Params: map[string]string{"address": "10.0.0.100", "listen": "tcp:81 tcp:90-99", "server": "a=10.0.1.11"}})
	if !strings.HasSuffix(said, "add 'ip daddr 10.0.1.11 tcp dport 90-99 accept' there") {
		t.Error(said)
	}
	run(t, "nft", "table inet fw {\n"+closed("input", "ip saddr 10.0.0.77 ip daddr 10.0.0.100 tcp dport 90 accept")+"}")
	said = objectionsTo(Site{Resource: "lb", Params: map[string]string{"address": "10.0.0.100", "listen": "tcp:90", "server": "a=10.0.1.11"}})
	if !strings.Contains(said, "add 'ct status dnat accept'") || !strings.Contains(said, "blocks some clients from 10.0.0.100:90") {
		t.Errorf("of the allow list that the remedy would void: %s", said)
	}
}

func TestAFirewallThatShutsOutPeersIsNamed(t *testing.T) {
	needsProgram(t, "nft")
	newNetwork(t, false)
	defer run(t, "nft", "delete table inet fw")
	peer := Peer{Own: netip.MustParseAddrPort("10.0.0.1:7413"), Remote: netip.MustParseAddrPort("10.0.0.2:7413")}
	for _, step := range [][2]string{{"udp dport 7413 accept", "add 'ip daddr 10.0.0.1 tcp dport 7413 accept' there"}, {"ip saddr 10.0.0.2 tcp dport 7413 accept", ""}} {
		run(t, "nft", "table inet fw {\n"+closed("input", step[0])+"}")
		said := ""
		for _, o := range Firewall([]Site{{}}, peer) {
			if o.OfCluster {
				said += o.Text
			}
		}
		if !strings.HasSuffix(said, step[1]) || (said == "") != (step[1] == "") {
			t.Errorf("with %s: %q", step[0], said)
		}
	}
}

func TestAFirewallThatDropsTheAnswersOfPeersIsNamed(t *testing.T) {
	needsProgram(t, "nft")
	newNetwork(t, false)
	run(t, "nft", "table inet fw {\n"+chainOf("input", "drop", "meta l4proto { tcp, udp } th dport 7413 accept")+"}")
	defer run(t, "nft", "delete table inet fw")
	said := Firewall([]Site{{}}, Peer{Own: netip.MustParseAddrPort("10.0.0.1:7413"), Remote: netip.MustParseAddrPort("10.0.0.2:7413")})
	if len(said) != 1 || !strings.HasSuffix(said[0].Text, "connections to other nodes: add 'ct state established accept' there") {
		t.Errorf("%+v", said)
	}
}

func TestAFirewallThatCutsAPeerOff(t *testing.T) {
	needsProgram(t, "nft")
	newNetwork(t, false)
	link := func(network string) Peer {
		return Peer{Own: netip.MustParseAddrPort(network + ".1:7413"), Remote: netip.MustParseAddrPort(network + ".2:7413")}
	}
	for rules, want := range map[string]bool{
		closed("input", "tcp dport 22 accept"):                      false, // both send, so the heartbeats count as established
		chainOf("input", "drop", "udp dport 7413 accept"):           false,
		chainOf("input", "accept", "ip saddr 10.0.0.0/24 drop"):     false,
		chainOf("input", "drop", "tcp dport 22 accept"):             true,
		chainOf("prerouting", "accept", "ip saddr 10.0.0.0/8 drop"): true,
		chainOf("output", "drop", "tcp dport 22 accept"):            true,
	} {
		run(t, "nft", "table inet fw {\n"+rules+"}")
		if got := CutOff([]Peer{link("10.0.0"), link("10.0.1")}); got != want {
			t.Errorf("%s: %v", rules, got)
		}
		run(t, "nft", "delete table inet fw")
	}
	for rules, want := range map[string]bool{
		closed("input", "tcp dport 22 accept"):             false,
		chainOf("input", "accept", "udp dport 7413 drop"):  false,
		chainOf("input", "accept", "tcp dport 7413 drop"):  true,
		chainOf("input", "accept", "tcp sport 7413 drop"):  true,
		chainOf("output", "drop", "udp dport 7413 accept"): true,
	} {
		run(t, "nft", "table inet fw {\n"+rules+"}")
		if got := StreamsCutOff([]Peer{link("10.0.0"), link("10.0.1")}); got != want {
			t.Errorf("streams, %s: %v", rules, got)
		}
		run(t, "nft", "delete table inet fw")
	}
}

func TestStrictTrackingIsNamedWhereConnectionsAreTakenOver(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three("return", "route")
	newNode(t, newCluster(), params).start() // which loads the tracking
	n.directors[0].set("netfilter/nf_conntrack_tcp_loose", "0")
	defer n.directors[0].set("netfilter/nf_conntrack_tcp_loose", "1")
	if said := objectionsTo(Site{Resource: "lb", Params: params}); !strings.Contains(said, "established connections of lb will hang when this node takes them over") {
		t.Errorf("it says %q", said)
	}
}

func TestASavedRulesetWithOurTablesIsNamed(t *testing.T) {
	for text, want := range map[string]int{
		"table inet filter {\n}\n# table inet holdfast-lb is left out\n":               0,
		"table inet filter {\n}\ntable inet holdfast-lb {\n}\n":                        1,
		"table inet holdfast.guard-lb { # progname crm\r\n}\ntable inet holdfast-lb {": 1,
	} {
		file := filepath.Join(t.TempDir(), "nftables.conf")
		must(t, os.WriteFile(file, []byte(text), 0o600))
		if got := savedTables(file, file+".absent"); len(got) != want {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

func TestAFirewallThatDropsTheChecksIsNamed(t *testing.T) {
	needsProgram(t, "nft")
	bothFamilies(t, func(t *testing.T, n *network) {
		servers, params := n.three("checks", "tcp")
		site, last := Site{Resource: "lb", Params: params}, servers[2].addrPort().String()
		for _, x := range []struct {
			rules   string
			unasked int
		}{
			{closed("output", "tcp dport 22 accept"), 3},
			{chainOf("input", "accept", "tcp sport 8080 drop"), 3},
			{chainOf("output", "accept", map[bool]string{false: "ip", true: "ip6"}[n.ipv6]+" daddr "+servers[2].Address.String()+" tcp dport 8080 drop"), 1},
		} {
			run(t, "nft", "table inet fw {\n"+x.rules+"}")
			said := objectionsTo(site)
			m := remedy.FindStringSubmatch(said)
			if m == nil || !strings.Contains(said, "drops the health checks from lb") || !strings.Contains(said, last) || len(Firewall([]Site{site})[0].Unasked) != x.unasked {
				t.Fatalf("with %s: %q", x.rules, said)
			}
			run(t, "nft", "insert rule "+m[2]+" "+m[3])
			conn, err := net.DialTimeout("tcp", last, patience)
			if must(t, err); objectionsTo(site) != "" {
				t.Errorf("after the remedy for %s: %q", x.rules, objectionsTo(site))
			}
			conn.Close()
			run(t, "nft", "delete table inet fw")
		}
	})
}

func objectionsTo(site Site) string {
	var lines []string
	for _, o := range Firewall([]Site{site}) {
		if o.Resources != nil { // the machine may have iptables-legacy
			lines = append(lines, map[bool]string{true: "!", false: "?"}[o.Certain]+o.Text)
		}
	}
	return strings.Join(lines, "\n")
}

var remedy = regexp.MustCompile(`^!(?:the rule with handle (\d+) in 'nft -a list chain |the policy of the firewall's chain ')([^']*)'.*: add '(.*)' `)

// tries compares the objections to the loaded firewall with what a client meets, before and after their remedy.
func (n *network) tries(t *testing.T, w wall, server *backend, add func(chain, handle, rule string)) {
	params := map[string]string{"address": n.virtual.String(), "listen": "tcp:80", "server": list(server)}
	if w.route {
		params["return"] = "route"
	}
	site := Site{Resource: "lb", Params: params}
	newNode(t, newCluster(), params).start()
	said := objectionsTo(site)
	if !regexp.MustCompile("^" + w.said + "$").MatchString(said) {
		t.Errorf("got %q, want %q", said, w.said)
	}
	connects := func(within time.Duration) bool {
		return n.client.do(func() error {
			c, err := net.DialTimeout("tcp", netip.AddrPortFrom(n.virtual, 80).String(), within)
			if err == nil {
				c.Close()
			}
			return err
		}) == nil
	}
	if w.hangs && connects(50*time.Millisecond) || !w.hangs && !connects(patience) {
		t.Errorf("the client's connection hangs: %v", !w.hangs)
	}
	if m := remedy.FindStringSubmatch(said); m != nil {
		for rule := range strings.SplitSeq(m[3], "' and '") {
			add(m[2], m[1], rule)
		}
		if said := objectionsTo(site); said != "" || !connects(patience) {
			t.Errorf("the remedy does not help: %s", said)
		}
	}
}

func needsProgram(t *testing.T, name string) {
	if _, err := exec.LookPath(name); err != nil {
		testenv.Missing(t, "needs %v", name)
	}
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
}

func TestChecksThatTheFirewallDropsFailNoServer(t *testing.T) {
	needsProgram(t, "nft")
	n := newNetwork(t, false)
	_, params := n.three("checks", "tcp interval=500ms timeout=5s fail-after=1 pass-after=1", "all-failed", "refuse")
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good, Good, Good)
	lb.agent.Heed([]Objection{{Unasked: []netip.AddrPort{netip.AddrPortFrom(n.ip("in", 11), 8080), netip.AddrPortFrom(n.ip("in", 12), 8080)}}})
	run(t, "nft", "table inet fw {\n"+chainOf("output", "accept", "tcp dport 8080 reject with tcp reset")+"}")
	defer run(t, "nft", "delete table inet fw")
	testenv.Await(t, "all were asked", func() bool {
		return !slices.ContainsFunc(lb.status().Servers, func(s ServerStatus) bool { return s.Answer == "" })
	})
	lb.await(Good, Good, Failed)
	if r := lb.expect(agents.Monitor, agents.Degraded); !strings.Contains(r.Reason, "firewall drops the check") {
		t.Errorf("the monitor says %q", r.Reason)
	}
	n.reaches("tcp", 80, "a b")
}

func TestAFirewallEndsAServiceOnlyIfNoServerIsReached(t *testing.T) {
	needsProgram(t, "nft")
	n := newNetwork(t, false)
	servers, params := n.three()
	for rules, want := range map[string]int{
		"tcp dport 22 accept": 1,
		"ip daddr " + servers[0].Address.String() + " accept": 0,
		"meta l4proto udp ct status dnat accept":              0,
	} {
		run(t, "nft", "table inet fw {\n"+closed("forward", rules)+"}")
		if said := Firewall([]Site{{Resource: "lb", Params: params}}); len(said) != 1 || len(said[0].Stops) != 1 || len(said[0].Ends) != want {
			t.Errorf("with %s: %+v", rules, said)
		}
		run(t, "nft", "delete table inet fw")
	}
}

func TestAFirewallEndsAServiceIfItAdmitsOnlyServersOutOfRotation(t *testing.T) {
	needsProgram(t, "nft")
	n := newNetwork(t, false)
	servers, params := n.three()
	run(t, "nft", "table inet fw {\n"+closed("forward", "ip daddr "+servers[0].Address.String()+" accept")+"}")
	defer run(t, "nft", "delete table inet fw")
	for idle, ends := range []int{1, 0} {
		said := Firewall([]Site{{Resource: "lb", Params: params, Idle: []string{servers[idle].Endpoint()}}})
		if len(said) != 1 || len(said[0].Ends) != ends || !slices.Equal(said[0].Unreached["lb"], []string{servers[1].Endpoint(), servers[2].Endpoint()}) {
			t.Errorf("without server %d: %+v", idle, said)
		}
	}
}
