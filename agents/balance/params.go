package balance

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// validName accepts up to 128 letters, digits and underscores, with dots and dashes after the first.
func validName(name string) bool {
	other := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsNumber(c) && !strings.ContainsRune("_.-", c)
	}
	return name != "" && name[0] != '.' && name[0] != '-' && utf8.RuneCountInString(name) <= 128 && !strings.ContainsFunc(name, other)
}

// reader reads the parameters of one virtual server.
type reader struct {
	params.Reader
	Service
}

// Parse reads the parameters of a virtual server. It looks at nothing else, so it works on any
// node. The service is valid only if there are no problems.
func Parse(values map[string]string) (Service, []agents.Problem) {
	r := reader{Reader: params.Reader{Values: values}}
	r.address()
	r.Method = Method(r.Word("method", string(table.NAT), string(table.Direct), string(table.Tunnel)))
	r.Return = Return(r.Word("return", string(table.Masquerade), string(table.Route)))
	r.Sticky = r.Bool("sticky", false)
	r.slots()
	r.listen()
	r.servers()
	r.clone()
	r.fallback()
	r.quorum()
	r.checks()
	return r.Service, r.Problems
}

func (r *reader) address() {
	text := r.Values["address"]
	if text == "" {
		r.Missing("address", "put the virtual server into a group with one vip, or specify the virtual IP address")
		return
	}
	var err error
	if r.Address, err = parseAddress(text); err != nil {
		r.Wrong("address", "%v", err)
	}
}

func (r *reader) slots() {
	text := r.Values["slots"]
	if text == "" {
		return
	}
	var err error
	if r.Slots, err = parseNumber(text, "number of slots", table.DefaultSize, table.MaxSize); err != nil {
		r.Wrong("slots", "%v", err)
	} else if r.Method != table.NAT {
		r.Wrong("slots", "the method %s uses the IPVS table, whose size the kernel sets; remove the parameter slots", r.Method)
	}
}

func (r *reader) listen() {
	items := strings.Fields(r.Values["listen"])
	if len(items) == 0 {
		r.Missing("listen", `specify protocol and port, as in "tcp:443"`)
		return
	} else if len(items) > MaxRanges {
		r.Wrong("listen", `%d items exceed the limit of %d; join them into ranges such as "tcp:8000-8010"`, len(items), MaxRanges)
		return
	}
	ports := 0
	for _, item := range items {
		l, err := parseListen(item)
		overlaps := func(o Listen) bool { return o.Protocol == l.Protocol && o.First <= l.Last && l.First <= o.Last }
		if err != nil {
			r.Wrong("listen", "%q: %v", item, err)
		} else if i := slices.IndexFunc(r.Listen, overlaps); i >= 0 {
			r.Wrong("listen", "%s and %s have a port in common; list each port only once", r.Listen[i], l)
		} else {
			r.Listen, ports = append(r.Listen, l), ports+int(l.Last-l.First)+1
		}
	}
	slices.SortFunc(r.Listen, func(a, b Listen) int {
		return cmp.Or(cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(a.First, b.First))
	})
	limit := MaxPorts
	if r.Method != table.NAT {
		limit = MaxPortsIPVS
	}
	if ports > limit {
		r.Wrong("listen", "%d ports exceed the limit of %d for the method %s", ports, limit, r.Method)
	}
}

func (r *reader) servers() {
	items := strings.Fields(r.Values["server"])
	if len(items) > MaxServers {
		r.Wrong("server", "%d servers exceed the limit of %d", len(items), MaxServers)
		return
	}
	for _, item := range items {
		name, rest, found := strings.Cut(item, "=")
		if !found || !validName(name) {
			r.Wrong("server", "%q is not NAME=IP[:PORT][*WEIGHT] with a name of letters, digits and _.-", item)
			continue
		}
		endpoint, weight, weighted := strings.Cut(rest, "*")
		s, err := r.server(name, endpoint)
		if err == nil && weighted {
			s.Weight, err = parseNumber(weight, "weight", 0, MaxWeight)
		}
		if err != nil {
			r.Wrong("server", "%s: %v", name, err)
			continue
		}
		if slices.ContainsFunc(r.Servers, func(o Server) bool { return o.Name == name }) {
			r.Wrong("server", "%s is listed twice; remove one, or give it another name", name)
		} else if twin := r.twin(s); twin != "" {
			r.Wrong("server", "%s and %s have the same address %s; list the server once with a higher weight, or use different ports", twin, name, s.Endpoint())
		} else {
			r.Servers = append(r.Servers, s)
		}
	}
}

// server reads "IP" or "IP:PORT", and judges it against the virtual address and the method.
func (r *reader) server(name, text string) (Server, error) {
	s := Server{Name: name, Weight: 1}
	host := text
	if i := strings.LastIndexByte(text, ':'); i > 0 && (text[i-1] == ']' || strings.Count(text, ":") == 1) {
		port, err := parseNumber(text[i+1:], "port", 1, 65535)
		if err != nil {
			return s, err
		}
		host, s.Port = text[:i], uint16(port)
	}
	var err error
	switch s.Address, err = parseAddress(host); {
	case err != nil:
		return s, err
	case s.Address == r.Address:
		return s, fmt.Errorf("%s is the virtual address itself; specify the server's own address", s.Address)
	case r.Address.IsValid() && !r.reaches(s):
		return s, fmt.Errorf("%s and the virtual address %s must both be IPv4 or both IPv6", s.Address, r.Address)
	}
	return s, r.canTranslate(s.Port)
}

// canTranslate refuses a server's own port where packets are passed on unchanged.
func (r *reader) canTranslate(port uint16) error {
	other := func(l Listen) bool { return l.First != port || l.Last != port }
	if r.Method != table.NAT && port != 0 && slices.ContainsFunc(r.Listen, other) {
		return fmt.Errorf(`the method %s cannot change the port to %d; leave the port out, or use method = "nat"`, r.Method, port)
	}
	return nil
}

// twin is the name of an earlier server that gets some of the same connections, or "".
func (r *reader) twin(s Server) string {
	for _, o := range r.Servers {
		if table.Serves(o.addrPort(), s.addrPort()) || table.Serves(s.addrPort(), o.addrPort()) {
			return o.Name
		}
	}
	return ""
}

func (r *reader) clone() {
	r.Clone = r.Values["servers"]
	listed := strings.TrimSpace(r.Values["server"]) != ""
	switch {
	case r.Clone == "" && !listed:
		r.Missing("server", "list the servers, or specify a clone in the parameter servers")
	case r.Clone != "" && listed:
		r.Wrong("servers", "a clone and a list of servers cannot be combined; specify only one of them")
	case r.Clone != "" && !validName(r.Clone):
		r.Wrong("servers", "%q is not the name of a clone", r.Clone)
	}
	text := r.Values["port"]
	if text == "" {
		return
	}
	port, err := parseNumber(text, "port", 1, 65535)
	r.Port = uint16(port)
	if r.Clone == "" {
		err = errors.New("this port applies only to a clone in the parameter servers; for a listed server, include the port in its address")
	}
	if err = cmp.Or(err, r.canTranslate(r.Port)); err != nil {
		r.Wrong("port", "%v", err)
	}
}

func (r *reader) fallback() {
	text := r.Values["sorry"]
	r.AllFailed = Fallback(r.Word("all-failed", string(Keep), string(Sorry), string(Refuse)))
	if text == "" {
		if r.AllFailed == Sorry {
			r.Wrong("all-failed", `the value "sorry" needs a fallback server; specify its address in the parameter sorry`)
		}
		return
	}
	if r.Values["all-failed"] == "" {
		r.AllFailed = Sorry
	}
	s, err := r.server("sorry", text)
	if err != nil && (s.Address.IsValid() && s.Address == r.Address || strings.HasPrefix(text, "127.") || strings.HasPrefix(text, "[::1]")) {
		r.Wrong("sorry", "%v; for a server on the load balancer node itself, add a vip to the group and use the vip's address", err)
	} else if err != nil {
		r.Wrong("sorry", "%v", err)
	} else if twin := r.twin(s); twin != "" {
		r.Wrong("sorry", "%s is already used by the server %s; use another address, or give each server its own port (an address without a port covers all ports)", s.Endpoint(), twin)
	}
	r.Sorry = &s
}

func (r *reader) quorum() {
	text := r.Values["quorum"]
	if text == "" {
		return
	}
	var err error
	listed := len(strings.Fields(r.Values["server"]))
	if r.Quorum, err = parseNumber(text, "quorum", 0, MaxServers); err != nil {
		r.Wrong("quorum", "%v", err)
	} else if listed > 0 && r.Quorum > listed {
		r.Wrong("quorum", "a quorum of %d can never be reached with %d servers; lower it", r.Quorum, listed)
	}
}

func (r *reader) checks() {
	var err error
	if r.Checks, err = check.Parse(r.Values["checks"]); err != nil {
		r.Wrong("checks", "%v", err)
	}
	if n := len(r.Checks) * max(len(r.Servers), 1); n > MaxChecks {
		r.Wrong("checks", "%d checks for each of %d servers exceed the limit of %d checks per node", len(r.Checks), len(r.Servers), MaxChecks)
	}
}

func parseAddress(text string) (netip.Addr, error) {
	bare := text
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		bare = text[1 : len(text)-1]
	}
	a, err := netip.ParseAddr(bare)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%q is not an IP address such as 192.0.2.10 or 2001:db8::10", text)
	}
	if !a.IsGlobalUnicast() || a.Zone() != "" {
		return netip.Addr{}, fmt.Errorf("%q cannot be routed; specify an address that is not loopback, link-local or multicast", text)
	}
	return a.Unmap(), nil
}

func parseListen(text string) (Listen, error) {
	protocol, ports, _ := strings.Cut(strings.ToLower(text), ":")
	l := Listen{Protocol: table.Protocol(protocol)}
	if l.Protocol != table.TCP && l.Protocol != table.UDP {
		return l, errors.New(`specify protocol and port, as in "tcp:443", "udp:53" or "tcp:8000-8010"`)
	}
	from, to, isRange := strings.Cut(ports, "-")
	if !isRange {
		to = from
	}
	first, errFirst := parseNumber(from, "port", 1, 65535)
	last, errLast := parseNumber(to, "port", 1, 65535)
	l.First, l.Last = uint16(first), uint16(last)
	if err := cmp.Or(errFirst, errLast); err != nil || first <= last {
		return l, err
	}
	return l, errors.New("the range ends before it begins")
}

func parseNumber(text, what string, least, most int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("the %s %q is not a number from %d to %d", what, text, least, most)
	}
	return n, nil
}
