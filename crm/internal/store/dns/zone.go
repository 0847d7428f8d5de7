package dns

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/holdfast-ha/holdfast/crm/internal/store/names"
)

// ttl is in seconds. It also holds for negative answers, which resolvers would otherwise keep long after a failover.
const ttl = 1

// zone turns names into records. It has no I/O and no clock.
type zone struct {
	domain string // in lower case, with the final dot
	serial uint32
	lookup func(name string) (s names.Service, exists bool, err error)

	servers func() names.Service // the addresses of the zone's name server, whose name is the domain itself
}

// resolve fills in the reply to a question.
func (z zone) resolve(q dnsmessage.Question, reply *dnsmessage.Message) {
	asked := lowerASCII(q.Name.String())
	name, inside := strings.CutSuffix(asked, "."+z.domain)
	apex := asked == z.domain
	if !inside && !apex || q.Class != dnsmessage.ClassINET || q.Type == dnsmessage.TypeAXFR || q.Type == typeIXFR {
		reply.RCode = dnsmessage.RCodeRefused
		return
	}
	if apex {
		name = "" // nothing has this name, but the lookup says whether this node may answer
	}
	service, exists, err := z.find(name)
	switch {
	case err != nil:
		reply.RCode = dnsmessage.RCodeServerFailure
		return
	case apex && q.Type == dnsmessage.TypeSOA:
		reply.Answers = z.soa()
	case apex && q.Type == dnsmessage.TypeNS:
		reply.Answers = []dnsmessage.Resource{record(q.Name, &dnsmessage.NSResource{NS: q.Name})}
		reply.Additionals = addresses(dnsmessage.Question{Name: q.Name, Type: dnsmessage.TypeALL}, z.servers())
	case apex:
		reply.Answers = addresses(q, z.servers())
	case !exists:
		reply.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeSRV:
		reply.Answers, reply.Additionals = z.services(q.Name, service)
	default:
		reply.Answers = addresses(q, service)
	}
	reply.Authoritative = true
	if n := len(reply.Answers); n == 0 {
		reply.Authorities = z.soa()
	} else { // many clients take the first record, so the query's random id chooses that
		first := int(reply.ID) % n
		reply.Answers = slices.Concat(reply.Answers[first:], reply.Answers[:first])
	}
}

const typeIXFR dnsmessage.Type = 251

// lowerASCII leaves other letters alone, as DNS does.
func lowerASCII(name string) string {
	b := []byte(name)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] += 'a' - 'A'
		}
	}
	return string(b)
}

// find knows NAME, the forms _NAME._tcp and _ANY._tcp.NAME of RFC 2782, and the targets of SRV records.
func (z zone) find(name string) (names.Service, bool, error) {
	if s, exists, err := z.lookup(name); exists || err != nil {
		return s, exists, err
	}
	isProtocol := func(label string) bool { return label == "_tcp" || label == "_udp" }
	first, rest, _ := strings.Cut(name, ".")
	second, below, _ := strings.Cut(rest, ".")
	switch {
	case isProtocol(first) && rest == "":
		return names.Service{}, true, nil // resolvers that ask label by label give up at a name that does not exist
	case isProtocol(first):
		_, exists, err := z.lookup(rest)
		return names.Service{}, exists, err
	case strings.HasPrefix(first, "_") && isProtocol(second):
		return z.lookup(cmp.Or(below, first[1:]))
	}
	s, _, err := z.lookup(rest)
	s.Endpoints = slices.DeleteFunc(slices.Clone(s.Endpoints), func(e names.Endpoint) bool { return hostLabel(e.Address) != first })
	return s, len(s.Endpoints) > 0, err
}

var dashes = strings.NewReplacer(".", "-", ":", "-")

// hostLabel names one address of a service: 192-0-2-7.NAME exists for as long as that is handed out.
func hostLabel(a netip.Addr) string { return dashes.Replace(a.StringExpanded()) }

func record(name dnsmessage.Name, body dnsmessage.ResourceBody) dnsmessage.Resource {
	return dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: ttl}, Body: body}
}

func addressRecord(name dnsmessage.Name, a netip.Addr) dnsmessage.Resource {
	if a.Is4() {
		return record(name, &dnsmessage.AResource{A: a.As4()})
	}
	return record(name, &dnsmessage.AAAAResource{AAAA: a.As16()})
}

// addresses are the records of the type that was asked for, each once.
func addresses(q dnsmessage.Question, s names.Service) (out []dnsmessage.Resource) {
	seen := map[netip.Addr]bool{}
	for _, e := range s.Endpoints {
		wanted := q.Type == dnsmessage.TypeALL || q.Type == dnsmessage.TypeA && e.Address.Is4() || q.Type == dnsmessage.TypeAAAA && e.Address.Is6()
		if wanted && !seen[e.Address] {
			seen[e.Address], out = true, append(out, addressRecord(q.Name, e.Address))
		}
	}
	return out
}

// maxName is the length of the longest name, with its final dot.
const maxName = 254

// services are the SRV records of the endpoints with a port, and the addresses of their targets.
func (z zone) services(asked dnsmessage.Name, s names.Service) (records, targets []dnsmessage.Resource) {
	seen, hosts := map[netip.AddrPort]bool{}, map[netip.Addr]bool{}
	for _, e := range s.Endpoints {
		at, text := netip.AddrPortFrom(e.Address, e.Port), hostLabel(e.Address)+"."+s.Name+"."+z.domain
		if e.Port == 0 || seen[at] || len(text) > maxName {
			continue
		}
		target := dnsmessage.MustNewName(text)
		records = append(records, record(asked, &dnsmessage.SRVResource{Weight: e.Weight, Port: e.Port, Target: target}))
		if !hosts[e.Address] {
			targets = append(targets, addressRecord(target, e.Address))
		}
		seen[at], hosts[e.Address] = true, true
	}
	return records, targets
}

// soa is the zone's record. Nobody copies the zone, so only its TTLs matter.
func (z zone) soa() []dnsmessage.Resource {
	apex := dnsmessage.MustNewName(z.domain) // the language bounds its length
	return []dnsmessage.Resource{record(apex, &dnsmessage.SOAResource{
		NS: apex, MBox: dnsmessage.MustNewName("hostmaster." + z.domain), Serial: z.serial, Refresh: 3600, Retry: 600, Expire: 86400, MinTTL: ttl,
	})}
}
