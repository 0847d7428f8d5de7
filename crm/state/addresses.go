package state

import (
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// RecordAddresses notes who has changed the addresses of members. The addresses themselves are in the roster.
type RecordAddresses struct {
	Nodes map[string][]string `json:"nodes,omitempty"`
}

// String lists the members with their new addresses.
func (c *RecordAddresses) String() string {
	var parts []string
	for _, node := range mapkeys.Sorted(c.Nodes) {
		parts = append(parts, node+"="+strings.Join(c.Nodes[node], ","))
	}
	return strings.Join(parts, " ")
}

func (t *transition) recordAddresses(c *RecordAddresses) *Refusal {
	t.audit(AuditRecord{}, "set the addresses %s", c)
	return nil
}
