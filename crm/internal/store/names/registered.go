package names

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// Prefix begins the keys of registrations, /names/NAME/ID, and the path at which HTTP answers.
const Prefix = "/names/"

// These bound the work of one lookup.
const (
	maxRegistrations = 1000 // of one name
	maxValue         = 1024 // bytes
)

func isLabel(s string) bool {
	return len(s) >= 1 && len(s) <= 63 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789_-") == ""
}

// Skipped is a registration that is not handed out.
type Skipped struct {
	ID     string `json:"id"`
	Reason string `json:"reason"`
}

func (t *Table) registered(name string, store *kv.Store) Service {
	s, prefix := Service{Name: name}, Prefix+name+"/"
	for k := range store.Keys(kv.Prefix(prefix)) {
		id := string(k.Key[len(prefix):])
		if len(s.Endpoints)+len(s.Skipped) == maxRegistrations {
			s.Skipped = append(s.Skipped, Skipped{id, fmt.Sprintf("only the first %d keys registered under a DNS name are used", maxRegistrations)})
			break
		}
		if e, why := t.registration(k, store); why != "" {
			s.Skipped = append(s.Skipped, Skipped{id, why})
		} else {
			s.Endpoints = append(s.Endpoints, Endpoint{Address: e.Address, Port: e.Port, Weight: e.Weight, ID: id})
		}
	}
	return s
}

// registration reads one key, or says why it does not count.
func (t *Table) registration(k *kv.Key, store *kv.Store) (e Endpoint, why string) {
	if session := store.Session(k.Lease); session == nil || session.Ending {
		return e, "the key has no lease, so it would remain registered after its application exits"
	}
	if len(k.Value) > maxValue {
		return e, fmt.Sprintf("its value has more than %d bytes", maxValue)
	}
	value := struct {
		Address      netip.Addr
		Port, Weight uint16
	}{Weight: 1}
	if json.Unmarshal(k.Value, &value) != nil || !isHost(value.Address.Unmap()) {
		return e, `the value must have the form {"address": "192.0.2.7", "port": 8080, "weight": 1}, with a single host address, and a port and weight of at most 65535`
	}
	e = Endpoint{Address: value.Address.Unmap(), Port: value.Port, Weight: value.Weight}
	if node := t.lost[e.Address]; node != "" {
		return e, "its address belongs to the lost node " + node
	}
	return e, ""
}
