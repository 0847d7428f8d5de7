package vip

import (
	"net/netip"
	"slices"
)

// addressSet holds the IPv4 addresses of an interface so that a look at one does not cost more when there
// are thousands.
type addressSet struct {
	entries  map[netip.Addr][]address
	networks []*network // in the order in which they came
}

// network holds the entries in one network.
type network struct {
	prefix  netip.Prefix
	entries map[netip.Addr]address
}

// put adds an entry, or replaces it if only its flags have changed.
func (s *addressSet) put(a address) {
	ip := a.prefix.Addr()
	if s.entries == nil {
		s.entries = map[netip.Addr][]address{}
	}
	if i := slices.IndexFunc(s.entries[ip], a.is); i >= 0 {
		s.entries[ip][i] = a
	} else {
		s.entries[ip] = append(s.entries[ip], a)
	}
	if a.prefix.IsSingleIP() {
		return
	}
	i := s.networkOf(a)
	if i < 0 {
		i, s.networks = len(s.networks), append(s.networks, &network{a.prefix.Masked(), map[netip.Addr]address{}})
	}
	s.networks[i].entries[ip] = a
}

func (s *addressSet) remove(a address) {
	ip := a.prefix.Addr()
	if left := slices.DeleteFunc(s.entries[ip], a.is); len(left) > 0 {
		s.entries[ip] = left
	} else {
		delete(s.entries, ip)
	}
	if i := s.networkOf(a); i >= 0 {
		if delete(s.networks[i].entries, ip); len(s.networks[i].entries) == 0 {
			s.networks = slices.Delete(s.networks, i, i+1)
		}
	}
}

func (s *addressSet) networkOf(a address) int {
	return slices.IndexFunc(s.networks, func(m *network) bool { return m.prefix == a.prefix.Masked() })
}

// around returns the entries of an address, and for each network of the interface one entry of another
// address, if it has one. That tells all that the others mean for its place.
func (s *addressSet) around(ip netip.Addr) []address {
	list := slices.Clone(s.entries[ip])
	for _, m := range s.networks {
		for other, a := range m.entries {
			if other != ip {
				list = append(list, a)
				break
			}
		}
	}
	return list
}

// is reports whether the kernel takes two entries for the same.
func (a address) is(b address) bool { return a.prefix == b.prefix && a.peer == b.peer }
