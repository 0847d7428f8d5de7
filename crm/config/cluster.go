package config

import (
	"cmp"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// asPort is a TCP or UDP port.
var asPort = between(1, 65535)

func clusterArguments(c *Cluster) table {
	return table{
		arg("fence-test", &c.FenceTest, scalarType((*block).fenceTest, time.Duration.String, quoted).writtenBy((*writer).duration)),
		arg("health-port", &c.HealthPort, asPort),
		arg("metrics-port", &c.MetricsPort, asPort),
		arg("disk-warning", &c.DiskWarning, between(1, 100)),
		arg("pressure-warning", &c.PressureWarning, between(1, 100)),
		arg("remote-access", &c.NoRemoteAccess, asFalse),
		arg("remote-names", &c.RemoteNames, asList.readBy((*block).remoteHosts)),
	}
}

func networkArguments(n *Network) table {
	return table{
		arg("port", &n.Port, betweenOr(1, 65535, DefaultPort).writtenBy((*writer).integer)).inSummary(),
		arg("priority", &n.Priority, between(0, math.MaxInt16)).inSummary(),
	}
}

func quorumArguments(c *Cluster) table {
	return table{arg("last-man-standing", &c.KeepVotes, asFalse)}
}

func watchdogArguments(w *Watchdog) table {
	return table{
		arg("device", &w.Device, asText).inSummary(),
		arg("timeout", &w.Timeout, asDuration.readBy((*block).watchdogTimeout)).inSummary(),
	}
}

func nodeArguments(n *policy.Node) table {
	return table{
		arg("type", &n.Type, oneOf("member", "remote").readBy((*block).nodeType)),
		arg("kind", &n.Kind, oneOf(policy.KindRemote).readBy((*block).nodeKind)),
		arg("score", &n.Score, asScore),
	}
}

// cluster reads the cluster block.
func (d *decoder) cluster(b instance) {
	if d.clusterAt.Filename != "" {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one cluster block is allowed; the first is at %s:%d", d.clusterAt.Filename, d.clusterAt.Start.Line)
		return
	}
	d.clusterAt = b.head()
	c := &d.out.Cluster
	c.Name, c.Pos = b.name, posOf(b.head())
	if !validNode(c.Name) {
		d.errorf(b.LabelRanges[0], syntax.WrongName, "Wrong name", "%q cannot be the name of a cluster; use letters, digits, _ - and .", c.Name)
	}
	d.failureTimeout(b.block)
	clusterArguments(c).read(b.block)
	if c.MetricsPort != 0 && c.MetricsPort == c.HealthPort {
		d.errorf(b.Body.Attributes["metrics-port"].Expr.Range(), syntax.WrongValue, "Wrong port", "metrics-port = %d is the same as health-port: use different ports", c.MetricsPort)
	}
	d.networks(b.block)
	if q := b.one("quorum"); q != nil {
		d.quorum(q)
	}
	if w := b.one("watchdog"); w != nil {
		c.Watchdog = &Watchdog{Pos: posOf(w.head())}
		watchdogArguments(c.Watchdog).read(w)
		c.Watchdog.Device = cmp.Or(c.Watchdog.Device, DefaultWatchdogDevice)
		w.done()
	}
	b.done()
}

// fenceTest reads how often the cluster tests whether each node can be fenced.
func (b *block) fenceTest(name string) time.Duration {
	text, v := b.duration(name, true)
	if text != "" && v < MinFenceTest {
		b.d.errorf(b.Body.Attributes[name].Expr.Range(), syntax.WrongValue, "Wrong duration",
			"fence-test = %q is too frequent: an interval shorter than %s would keep the fence devices busy with tests", text, MinFenceTest)
		return 0
	}
	return v
}

// usualFailureTimeout is more than any network needs. A longer one is mostly a unit of time mistyped.
const usualFailureTimeout = 45 * time.Second

// failureTimeout reads failure-timeout, which may also be called
// failure-detection.
func (d *decoder) failureTimeout(b *block) {
	for _, name := range []string{"failure-timeout", "failure-detection"} {
		text, v := b.duration(name, true)
		if _, err := static.Duration(text); text == "" || err != nil { // it is not set, or has its error already
			continue
		}
		if v < ShortestFailureTimeout {
			d.errorf(b.Body.Attributes[name].Expr.Range(), syntax.WrongValue, "Wrong duration",
				"%s = %q is too short: with less than %s, a busy node would be mistaken for a failed node", name, text, ShortestFailureTimeout)
			continue
		}
		if v > usualFailureTimeout {
			d.warnf(b.Body.Attributes[name].Expr.Range(), syntax.DoubtfulValue, "Long outage",
				"%s = %q: detecting a lost node takes this long, and its resources are down for at least as long; the default is %s", name, text, static.Spell(NewFailureTimeout))
		}
		d.out.Cluster.FailureTimeout, d.out.Cluster.NamesTimeout = v, true
	}
	if one, two := b.Body.Attributes["failure-timeout"], b.Body.Attributes["failure-detection"]; one != nil && two != nil {
		d.errorf(two.NameRange, syntax.WrittenTwice, "Duplicate argument", "failure-detection is another name for failure-timeout, which is already set in line %d", one.NameRange.Start.Line)
	}
}

func (d *decoder) networks(b *block) {
	var all []Network
	for _, n := range b.blocks("network") {
		if !n.labels("NAME") {
			continue
		}
		net := Network{Name: n.label(0), Pos: posOf(n.head())}
		if !validName(net.Name) {
			d.errorf(n.LabelRanges[0], syntax.WrongName, "Wrong name", "%q cannot be the name of a network", net.Name)
		}
		if i := slices.IndexFunc(all, func(o Network) bool { return o.Name == net.Name }); i >= 0 {
			d.errorf(n.LabelRanges[0], syntax.DuplicateName, "Duplicate name", "the network %q is already defined in line %d", net.Name, all[i].Pos.Line)
		}
		networkArguments(&net).read(n)
		n.done()
		if len(all) == maxNetworks {
			d.errorf(n.head(), syntax.TooLarge, "Too many networks", "a cluster can have at most %d networks", maxNetworks)
			break
		}
		all = append(all, net)
	}
	if len(all) > 0 {
		d.out.Cluster.Networks = all
	}
}

// quorum reads the quorum block: a majority always decides, and last-man-standing says whether a fenced node counts.
func (d *decoder) quorum(b *block) {
	for _, q := range absentQuorum {
		if a := b.attr(q.name); a != nil {
			d.absent(a.NameRange, "quorum rule "+q.name, q.instead)
		}
	}
	b.word("policy", "majority")
	quorumArguments(&d.out.Cluster).read(b)
	b.done()
}

func (b *block) watchdogTimeout(name string) time.Duration {
	text, v := b.duration(name, true)
	if text == "" {
		return DefaultWatchdogTimeout
	}
	if v < time.Second || v%time.Second != 0 {
		b.d.errorf(b.Body.Attributes[name].Expr.Range(), syntax.WrongValue, "Wrong duration", "the watchdog timeout must be a whole number of seconds, and at least 1s")
	}
	return v
}

// nodeType stores a guest as Pacemaker does: as a remote node with a connection resource. Only simulations accept either.
func (b *block) nodeType(name string) string {
	if typ := b.word(name, "member", "remote", "guest"); typ != "guest" {
		return typ
	}
	return "remote"
}

// nodeKind returns "" for the default kind.
func (b *block) nodeKind(name string) string {
	if b.word(name, "cluster", policy.KindRemote) == policy.KindRemote {
		return policy.KindRemote
	}
	return ""
}

// member reads a node block.
func (d *decoder) member(b instance) {
	n := policy.Node{ID: cmp.Or(b.text("id"), b.name), Name: b.name, Pos: posOf(b.head())}
	m := Member{Name: b.name, Pos: n.Pos}
	nodeArguments(&n).read(b.block)
	if votes := b.integer("votes", 1, 0, math.MaxInt16); votes != 1 {
		d.absent(b.Body.Attributes["votes"].NameRange, "weighting of votes", "every node has one vote")
	}
	m.Addresses = d.addresses(b.block)
	n.Attributes = d.nvsets(b.block, "attributes", b.name+"-attributes", setAny)
	flagsID := numbered(b.name+"-attributes", len(n.Attributes))
	var flags []policy.Pair
	for _, name := range []string{"standby", "maintenance"} {
		if v := b.boolean(name); v != "" {
			flags = append(flags, policy.Pair{ID: flagsID + "-" + name, Name: name, Value: v, Pos: posOf(b.Body.Attributes[name].NameRange)})
		}
	}
	if len(flags) > 0 {
		n.Attributes = append(n.Attributes, policy.NVSet{ID: flagsID, Pairs: flags, Pos: n.Pos})
	}
	n.Utilization = d.nvsets(b.block, "utilization", b.name+"-utilization", setInteger)
	b.done()
	d.out.Policy.Nodes = append(d.out.Policy.Nodes, n)
	twice := slices.ContainsFunc(d.out.Cluster.Members, func(o Member) bool { return o.Name == m.Name })
	if n.Type != "remote" && !twice {
		d.out.Cluster.Members = append(d.out.Cluster.Members, m)
	}
}

// addresses reads the addresses of a node. They are numbers, not names: no
// cluster operation depends on a name server.
func (d *decoder) addresses(b *block) []string {
	list := b.texts("address")
	a := b.Body.Attributes["address"]
	for _, s := range list {
		if _, err := netip.ParseAddrPort(s); err == nil {
			continue
		}
		if _, err := netip.ParseAddr(s); err != nil {
			d.errorf(a.Expr.Range(), syntax.WrongValue, "Wrong address", "%q is not an IP address; write for example \"10.0.0.11\" or \"[2001:db8::11]:7413\" (names are not looked up)", s)
		}
	}
	if have, most := len(list), len(d.out.Cluster.Networks); have > most && d.clusterAt.Filename != "" {
		d.errorf(a.Expr.Range(), syntax.TooLarge, "Too many addresses", "the node has %d addresses, but the cluster has %s; specify one address per network, in the order of the networks",
			have, plain.Count(most, "network"))
	}
	return list
}

// maxRemoteNames bounds the listeners of a node and the size of the authority's certificate.
const maxRemoteNames = 256

var remoteHost = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)
})

// remoteHosts reads the additional host names and addresses under which nodes serve HTTPS.
func (b *block) remoteHosts(name string) (out []string) {
	texts := b.texts(name)
	if len(texts) > maxRemoteNames {
		b.d.errorf(b.rangeOf(name), syntax.TooLarge, "Too many names", "remote-names has %d entries; at most %d are possible", len(texts), maxRemoteNames)
		return nil
	}
	for _, written := range texts {
		host := strings.ToLower(strings.TrimSuffix(written, "."))
		if a, err := netip.ParseAddr(host); err == nil && a.Zone() == "" && !a.IsUnspecified() && !a.IsMulticast() {
			host = a.Unmap().String()
		} else if len(host) > 253 || !remoteHost().MatchString(host) {
			b.d.errorf(b.rangeOf(name), syntax.WrongName, "Wrong name", "%q in remote-names is neither a host name nor the address of one host; write it without https://, port or prefix length", written)
			continue
		}
		if !slices.Contains(out, host) {
			out = append(out, host)
		}
	}
	return out
}
