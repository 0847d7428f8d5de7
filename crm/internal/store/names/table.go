package names

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Endpoint is one place where a service answers.
type Endpoint struct {
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port,omitempty"` // 0: not known
	Weight  uint16     `json:"weight"`
	Node    string     `json:"node,omitempty"` // of a resource
	ID      string     `json:"id,omitempty"`   // of a registration
}

// Service is what a name stands for. Without endpoints it exists, and answers nowhere.
type Service struct {
	Name      string     `json:"name"`
	Endpoints []Endpoint `json:"endpoints"`
	Skipped   []Skipped  `json:"skipped,omitempty"`
}

// Table is the names of one state. It never changes.
type Table struct {
	resources map[string][]Endpoint // by name in lower case
	parents   map[string]bool       // "b" for the name "a.b"
	lost      map[netip.Addr]string // the addresses of nodes that are lost or fenced
}

// The labels of the roles.
const (
	primary = "primary."
	replica = "replica."
)

// NewTable reads a state. links has each member's addresses as IP:PORT, in the order of the networks.
func NewTable(s *state.State, links map[string][]string) *Table {
	t := &Table{resources: map[string][]Endpoint{}, parents: map[string]bool{}, lost: map[netip.Addr]string{}}
	for node, n := range s.Nodes {
		if n.Phase == state.PhaseLost || n.Fenced {
			for _, link := range links[node] {
				t.lost[static.IP(link).Unmap()] = node
			}
		}
	}
	in, own := serving(s), map[string][]Endpoint{}
	view := static.Read(s.Config.Policy)
	for i := range s.Config.Policy.Resources {
		top := &s.Config.Policy.Resources[i]
		if top.Class == static.FenceClass {
			continue
		}
		var group *policy.Resource // a top-level resource contains at most one
		for r := range static.Parts(top) {
			if r.Kind == policy.Group {
				group = r
			}
			all, promoted, unpromoted := in.endpoints(r, group, links)
			if own[r.ID] = all; view.Promotable(top) {
				t.add(primary+r.ID, promoted)
				t.add(replica+r.ID, unpromoted)
			}
		}
	}
	for _, id := range mapkeys.Sorted(own) { // of ids that differ only in case, the one in lower case comes last
		t.add(id, own[id])
	}
	return t
}

func (t *Table) add(name string, endpoints []Endpoint) {
	name = strings.ToLower(name)
	t.resources[name] = slices.Clip(endpoints)
	for _, parent, ok := strings.Cut(name, "."); ok; _, parent, ok = strings.Cut(parent, ".") {
		t.parents[parent] = true
	}
}

// Open says whether applications can register under a name. It must be one label in lower case.
//
// Invariant: the name of a resource is not open, so no application can draw its clients away.
func (t *Table) Open(name string) bool {
	_, taken := t.resources[name]
	return !taken && isLabel(name)
}

// Lookup finds a name in lower case. It reads the store only for an open one. The caller must not change the endpoints.
func (t *Table) Lookup(name string, store *kv.Store) (s Service, exists bool) {
	if !t.Open(name) {
		endpoints, exists := t.resources[name]
		return Service{Name: name, Endpoints: endpoints}, exists || t.parents[name]
	}
	s = t.registered(name, store)
	return s, len(s.Endpoints)+len(s.Skipped) > 0 || t.parents[name]
}
