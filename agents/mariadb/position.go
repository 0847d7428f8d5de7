package mariadb

import (
	"fmt"
	"strconv"
	"strings"
)

// position is how far a server is: the last sequence number of each replication domain. With
// gtid_strict_mode they only grow.
type position map[uint32]uint64

// parsePosition reads a list of GTIDs, each DOMAIN-SERVER-SEQUENCE.
func parsePosition(text string) (position, error) {
	p := position{}
	for _, gtid := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' }) {
		parts := strings.Split(gtid, "-")
		if len(parts) != 3 {
			return nil, fmt.Errorf("%q is not a valid replication position", text)
		}
		domain, err1 := strconv.ParseUint(parts[0], 10, 32)
		number, err2 := strconv.ParseUint(parts[2], 10, 64)
		if err1 != nil || err2 != nil {
			return nil, fmt.Errorf("%q is not a valid replication position", text)
		}
		p[uint32(domain)] = max(p[uint32(domain)], number)
	}
	return p, nil
}

// Covers reports whether position p includes all transactions of q.
func (p position) Covers(q position) bool {
	for domain, number := range q {
		if p[domain] < number {
			return false
		}
	}
	return true
}
