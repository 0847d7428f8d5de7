package dns

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/internal/store/names"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// maxStale is how long a node without a leader answers from what it knew. That bridges an election or
// a takeover. Afterwards clients must ask another node.
const maxStale = 30 * time.Second

// Copy is what a node knows at one moment.
type Copy struct {
	State  *state.State
	View   core.View
	Store  *kv.Store // nil: broken
	Joined bool      // State is newer than the start of this daemon
	CutOff time.Time // since when it has no leader; zero if it has one
}

// servers returns the addresses at which the cluster answers on port 53, because an NS record cannot name
// another port. Loopback addresses are included only if there are no others.
func (c Copy) servers() (s names.Service) {
	for _, text := range (lane.Cluster{State: c.State}).Settings().DNS {
		switch at, _ := netip.ParseAddrPort(text); {
		case at.Port() != standardPort:
		case !at.Addr().IsUnspecified():
			s.Endpoints = append(s.Endpoints, names.Endpoint{Address: at.Addr()})
		default:
			for _, m := range c.View.Members {
				if _, isNode := c.State.Nodes[m.Name]; !isNode || len(m.Addresses) == 0 {
					continue
				}
				if link, err := netip.ParseAddrPort(m.Addresses[0]); err == nil && link.Addr().Is4() == at.Addr().Is4() {
					s.Endpoints = append(s.Endpoints, names.Endpoint{Address: link.Addr()})
				}
			}
		}
	}
	if public := slices.DeleteFunc(slices.Clone(s.Endpoints), func(e names.Endpoint) bool { return e.Address.IsLoopback() }); len(public) > 0 {
		s.Endpoints = public
	}
	return s
}

// Server answers for one node.
type Server struct {
	copy       func() Copy
	resolvConf string // the path of the resolver's configuration

	mu     sync.Mutex
	table  *names.Table // made at the first query after a change of these two
	state  *state.State
	change uint64
	found  map[string]names.Service // of that table and this store; only names that exist
	store  *kv.Store
}

// NewServer listens nowhere yet.
func NewServer(copy func() Copy) *Server { return &Server{copy: copy, resolvConf: "/etc/resolv.conf"} }

var (
	errStale  = errors.New("this node has no contact with a leader, so its DNS records may be out of date; query another node")
	errBroken = errors.New("this node's copy of the store is broken; query another node")
)

// zone is the names at this moment. The caller holds mu for as long as it uses them.
func (s *Server) zone() zone {
	c := s.copy()
	return zone{domain: lane.Cluster{State: c.State}.Settings().Zone(), serial: uint32(c.State.Index), servers: c.servers, lookup: func(name string) (names.Service, bool, error) {
		if !c.Joined || !c.CutOff.IsZero() && time.Since(c.CutOff) >= maxStale {
			return names.Service{}, false, errStale
		}
		table := s.tableOf(c)
		if c.Store == nil && table.Open(name) {
			return names.Service{}, false, errBroken
		}
		service, exists := s.found[name]
		if !exists {
			if service, exists = table.Lookup(name, c.Store); exists {
				s.found[name] = service
			}
		}
		return service, exists, nil
	}}
}

// tableOf forgets what is older than a copy.
func (s *Server) tableOf(c Copy) *names.Table {
	if s.state != c.State || s.change != c.View.Change || s.store != c.Store {
		s.found, s.store = map[string]names.Service{}, c.Store
	}
	if s.state != c.State || s.change != c.View.Change {
		links := map[string][]string{}
		for _, m := range c.View.Members {
			links[m.Name] = m.Addresses
		}
		s.table, s.state, s.change = names.NewTable(c.State, links), c.State, c.View.Change
	}
	return s.table
}

// answer returns the reply to a message, or nil for none.
func (s *Server) answer(query []byte, overTCP bool) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.zone().answer(query, overTCP)
}

func (s *Server) lookup(name string) (names.Service, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.zone().lookup(name)
}

// ServeHTTP answers GET /names/NAME.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	send := func(code int, body any) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(code)
		_ = json.NewEncoder(w).Encode(body) // the client may have gone
	}
	refuse := func(code int, why string) { send(code, map[string]string{"error": why}) }
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		refuse(http.StatusMethodNotAllowed, "this DNS server is read-only; to register a name, put the key /names/NAME/ID with a lease")
		return
	}
	switch service, exists, err := s.lookup(strings.ToLower(strings.TrimPrefix(r.URL.Path, names.Prefix))); {
	case err != nil:
		refuse(http.StatusServiceUnavailable, err.Error())
	case !exists:
		refuse(http.StatusNotFound, "no resource has this name, and nothing is registered under it")
	default:
		service.Endpoints = append([]names.Endpoint{}, service.Endpoints...) // a list, also if it is empty
		send(http.StatusOK, service)
	}
}
