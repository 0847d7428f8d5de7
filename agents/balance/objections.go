package balance

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Objection is something that a firewall or a setting of the kernel does wrong for virtual servers, with its remedy.
type Objection struct {
	Text      string   `json:"text"`
	Resources []string `json:"resources,omitempty"`
	Stops     []string `json:"stops,omitempty"`   // those whose clients hang while this node is the director
	Ends      []string `json:"ends,omitempty"`    // those of them that serve no client at all here
	Certain   bool     `json:"certain,omitempty"` // if false, the condition may be intended, or could not be checked
	OfCluster bool     `json:"-"`                 // it is about a [Peer]

	Unasked []netip.AddrPort `json:"-"` // the addresses and ports that checks do not reach; see [Agent.Heed]

	Unreached map[string][]string `json:"-"` // by virtual server in Stops, the endpoints of the servers that no client reaches
}

// part is what a packet stands for.
type part int

const (
	early        part = iota // a client's first packet, in prerouting
	untranslated             // the same for IPVS, there and in input
	translated               // the same after its translation
	following                // the answer, and all later packets

	adoptedFromClient // the first packet that a new director sees is the client's
	adoptedFromServer // it is the server's
	adoptedAnswer     // the client answers that

	forFew           // a client that gets through only because it may go anywhere
	bypassing        // one that a rule for the virtual address was to stop
	perhapsBypassing // one that another rule of the input hook would stop
	listed           // one on an allow list, which is no objection
)

// objection gathers what one rule or policy does to the connections of all virtual servers.
type objection struct {
	nft.Fate
	topic     part // translated for all that is stopped or unclear
	resources []string
	stops     []string
	passages  map[part][]passage
	guards    bool // an allow list relies on it, so a remedy must not admit all
}

type objections []*objection

func (all *objections) add(resource string, fate nft.Fate, what part, p passage) {
	topic := translated
	if what >= forFew {
		topic = what
	}
	i := slices.IndexFunc(*all, func(o *objection) bool { return o.Fate == fate && o.topic == topic })
	if i < 0 {
		i, *all = len(*all), append(*all, &objection{Fate: fate, topic: topic, passages: map[part][]passage{}})
	}
	o := (*all)[i]
	o.resources, o.passages[what] = slices.Compact(append(o.resources, resource)), append(o.passages[what], p)
	if what <= following && fate.Outcome != nft.Unclear && !p.sorry {
		o.stops = slices.Compact(append(o.stops, resource))
	}
}

func (all objections) sentences() (out []Objection) {
	for _, o := range all {
		if o.topic == listed {
			continue
		}
		o.guards = slices.ContainsFunc(all, func(l *objection) bool { return l.topic == listed && l.Fate == o.Fate })
		certain := o.Outcome != nft.Unclear && o.topic != forFew && o.topic != perhapsBypassing
		out = append(out, Objection{Text: plain.OneLine(o.String()), Resources: o.resources, Stops: o.stops, Certain: certain})
	}
	return out
}

// cause names the rule or policy, and the place for a remedy.
func (o *objection) cause() (cause, where string) {
	if o.Handle == 0 {
		return "the policy of the firewall's chain '" + o.Chain + "'", "there"
	}
	return fmt.Sprintf("the rule with handle %d in 'nft -a list chain %s'", o.Handle, o.Chain), "before it"
}

func (o *objection) String() string {
	names := plain.Few(o.resources, 4)
	cause, where := o.cause()
	stopped := slices.Concat(o.passages[early], o.passages[untranslated], o.passages[translated], o.passages[following])
	switch {
	case o.Chain == "":
		return "the firewall has too many rules to analyze for " + names
	case o.Outcome == nft.Unclear:
		return fmt.Sprintf("%s could not be analyzed, so it is not known whether the connections of %s pass", cause, names)
	case o.Outcome == nft.Untracked:
		return fmt.Sprintf("%s disables connection tracking for %s, so connections do not reach any server: remove that rule", cause, names)
	case o.topic == bypassing:
		return fmt.Sprintf("%s blocks some clients from %s, but does not apply to clients of %s: %s", cause, virtuals(o.passages[o.topic]), names, o.restriction())
	case o.topic == perhapsBypassing:
		return fmt.Sprintf("%s blocks some clients, but does not apply to clients of %s: to block them there too, %s", cause, names, o.restriction())
	case o.topic == forFew:
		return fmt.Sprintf("%s drops the connections of %s except from some addresses, such as %s: to allow other clients, add %s %s",
			cause, names, o.passages[forFew][0].address.Addr(), o.remedies(), where)
	case len(stopped) == 0:
		return fmt.Sprintf("%s drops established connections of %s when this node takes them over: add %s %s", cause, names, o.remedies(), where)
	}
	servers := distinct(stopped, func(p passage) string { return p.server.String() })
	return fmt.Sprintf("%s drops the connections of %s to %s: add %s %s", cause, names, plain.Few(servers, 3), o.remedies(), where)
}

// restriction says where and how a rule can tell the connections to a virtual address.
func (o *objection) restriction() string {
	p, hook, family := o.passages[o.topic][0], "forward", "ip"
	if p.local {
		hook = "input"
	}
	if p.virtual.Addr().Is6() {
		family = "ip6"
	}
	match := fmt.Sprintf("ct state new meta l4proto %s ct original %s daddr %s ct original proto-dst %d", p.listen.Protocol, family, p.virtual.Addr(), p.virtual.Port())
	if o.ofIptables() {
		match = fmt.Sprintf("-p %s -m conntrack --ctstate NEW --ctorigdst %s --ctorigdstport %d", p.listen.Protocol, p.virtual.Addr(), p.virtual.Port())
	}
	return fmt.Sprintf("add a drop rule at the top of the %s chain, using '%s' to match that port", hook, match)
}

// ofIptables reports whether the chain is named as those of iptables are.
func (o *objection) ofIptables() bool {
	words := strings.Fields(o.Chain)
	return words[0] != "inet" && slices.Contains([]string{"filter", "raw", "mangle"}, words[1]) &&
		(words[2] == strings.ToUpper(words[2]) || strings.HasPrefix(words[2], "ufw") || strings.HasPrefix(words[2], "f2b-"))
}

// remedies are the rules that admit what is dropped.
func (o *objection) remedies() string {
	iptables := o.ofIptables()
	var rules []string
	state := func(ofNftables, ofIptables string) {
		if iptables {
			rules = append(rules, "-m conntrack --ctstate "+ofIptables+" -j ACCEPT")
		} else {
			rules = append(rules, "ct "+ofNftables+" accept")
		}
	}
	plainly := slices.Concat(o.passages[early], o.passages[untranslated])
	for _, p := range o.passages[forFew] {
		if p.server == p.virtual {
			plainly = append(plainly, p)
		}
	}
	if len(plainly) > 0 {
		rules = append(rules, accepting(iptables, "d", plainly, func(p passage) netip.AddrPort { return p.virtual })...)
	}
	toServers := slices.Concat(o.passages[translated], o.passages[adoptedFromClient])
	if len(plainly) == 0 {
		toServers = append(toServers, o.passages[forFew]...)
	}
	if o.guards {
		rules = append(rules, accepting(iptables, "d", toServers, func(p passage) netip.AddrPort { return p.server })...)
	} else if len(toServers) > 0 {
		state("status dnat", "DNAT")
	}
	if len(o.passages[adoptedAnswer]) > 0 || len(o.passages[following]) > 0 && (o.guards || len(o.passages[translated]) == 0) {
		state("state established", "ESTABLISHED")
	}
	rules = append(rules, accepting(iptables, "s", o.passages[adoptedFromServer], func(p passage) netip.AddrPort { return p.server })...)
	return "'" + strings.Join(rules, "' and '") + "'"
}

// accepting are rules for packets from (side "s") or to ("d") one end of the passages, one for each family and protocol.
func accepting(iptables bool, side string, all []passage, end func(passage) netip.AddrPort) (rules []string) {
	kind := func(p passage) string {
		if p.virtual.Addr().Is6() {
			return "ip6 " + string(p.listen.Protocol)
		}
		return "ip " + string(p.listen.Protocol)
	}
	for _, k := range distinct(all, kind) {
		alike := slices.DeleteFunc(slices.Clone(all), func(p passage) bool { return kind(p) != k })
		family, protocol, _ := strings.Cut(k, " ")
		hosts := distinct(alike, func(p passage) string { return end(p).Addr().String() })
		ports := distinct(alike, func(p passage) string {
			if end(p).Port() == p.virtual.Port() && p.listen.First != p.listen.Last {
				return fmt.Sprintf("%d-%d", p.listen.First, p.listen.Last)
			}
			return strconv.Itoa(int(end(p).Port()))
		})
		if iptables {
			list := strings.ReplaceAll(strings.Join(ports, ","), "-", ":")
			rules = append(rules, fmt.Sprintf("-%s %s -p %s -m multiport --%[1]sports %[4]s -j ACCEPT", side, strings.Join(hosts, ","), protocol, list))
		} else {
			rules = append(rules, fmt.Sprintf("%s %saddr %s %s %[2]sport %[5]s accept", family, side, oneOf(hosts), protocol, oneOf(ports)))
		}
	}
	return rules
}

func oneOf(values []string) string {
	if len(values) == 1 {
		return values[0]
	}
	return "{ " + strings.Join(values, ", ") + " }"
}

func virtuals(all []passage) string {
	return plain.Few(distinct(all, func(p passage) string { return p.virtual.String() }), 3)
}

func distinct(all []passage, text func(passage) string) []string {
	return lists.Distinct(lists.Map(all, text))
}
