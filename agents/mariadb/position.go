package mariadb

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// gtid identifies a transaction. With gtid_strict_mode the numbers of a domain only grow.
type gtid struct {
	domain, server uint32
	number         uint64
}

func (g gtid) String() string { return fmt.Sprintf("%d-%d-%d", g.domain, g.server, g.number) }

// gtids is a list such as gtid_binlog_state. Each entry also stands for its server's earlier transactions in the domain.
type gtids []gtid

func parseGTIDs(text string) (all gtids, err error) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' }) {
		parts := strings.Split(word, "-")
		if len(parts) != 3 {
			return nil, fmt.Errorf("%q is not a valid replication position", text)
		}
		domain, err1 := strconv.ParseUint(parts[0], 10, 32)
		server, err2 := strconv.ParseUint(parts[1], 10, 32)
		number, err3 := strconv.ParseUint(parts[2], 10, 64)
		if err1 != nil || err2 != nil || err3 != nil {
			return nil, fmt.Errorf("%q is not a valid replication position", text)
		}
		if g := (gtid{uint32(domain), uint32(server), number}); !slices.Contains(all, g) {
			all = append(all, g)
		}
	}
	return all, nil
}

func (l gtids) String() string { return strings.Join(lists.Map(l, gtid.String), ",") }

// without returns the entries that another list does not include.
func (l gtids) without(known gtids) gtids {
	return lists.Filter(l, func(g gtid) bool {
		return !slices.ContainsFunc(known, func(k gtid) bool { return k.domain == g.domain && k.server == g.server && k.number >= g.number })
	})
}

// merge returns a list that includes both lists.
func (l gtids) merge(other gtids) gtids {
	return slices.Concat(l.without(other.without(l)), other.without(l))
}

// latest returns the entries with the highest number of their domain.
func (l gtids) latest() gtids {
	p := l.position()
	return lists.Filter(l, func(g gtid) bool { return g.number == p[g.domain] })
}

// allBy reports whether one server has written all entries.
func (l gtids) allBy(server uint32) bool {
	return !slices.ContainsFunc(l, func(g gtid) bool { return g.server != server })
}

func (l gtids) position() position {
	p := position{}
	for _, g := range l {
		p[g.domain] = max(p[g.domain], g.number)
	}
	return p
}

// position is the last sequence number of each replication domain. It orders servers only if they share a [lineage].
type position map[uint32]uint64

func parsePosition(text string) (position, error) {
	all, err := parseGTIDs(text)
	return all.position(), err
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
