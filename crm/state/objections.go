package state

import (
	"encoding/json"
	"strings"
)

// ObjectionsAttribute is the attribute in which a node tells what keeps its kernel from balancing as configured.
// Its value is a JSON list of [Objection].
const ObjectionsAttribute = "holdfast-balancing"

// Objection is one such fault.
type Objection struct {
	Text      string   `json:"text"`
	Resources []string `json:"resources,omitempty"` // the virtual servers that it concerns
	Stops     []string `json:"stops,omitempty"`     // those whose clients hang while this node is the director
	Ends      []string `json:"ends,omitempty"`      // those of them that its firewall has kept from all clients for some seconds
}

// Objections are those that a member has published.
func (n *Node) Objections() (all []Objection) {
	if text := n.Attributes[ObjectionsAttribute]; text == "" || n.Phase != PhaseMember || json.Unmarshal([]byte(text), &all) != nil {
		return nil
	}
	return all
}

// SilentAttribute is the attribute by which a director reports the servers that answer no client, or that its firewall keeps from all.
// Each line has a virtual server's name and their addresses, with spaces between.
const SilentAttribute = "holdfast-silent-servers"

// SilentServers are those addresses for one virtual server.
func (n *Node) SilentServers(resource string) []string {
	for line := range strings.Lines(n.Attributes[SilentAttribute]) {
		if addresses, found := strings.CutPrefix(line, resource+" "); found {
			return strings.Fields(addresses)
		}
	}
	return nil
}
