package auth

import (
	"bytes"
	"iter"
	"slices"
)

// prefixRange returns the range of a space. Its prefix is UTF-8, so the last byte is below 0xff.
func prefixRange(prefix string) Permission {
	p := Permission{ReadWrite, []byte(prefix), []byte(prefix)}
	p.End[len(p.End)-1]++
	return p
}

func (p Permission) sameRange(o Permission) bool {
	return bytes.Equal(p.Key, o.Key) && bytes.Equal(p.End, o.End)
}

func (p Permission) unbounded() bool { return len(p.End) == 1 && p.End[0] == 0 }

func (p Permission) has(key []byte) bool {
	if len(p.End) == 0 {
		return bytes.Equal(key, p.Key)
	}
	return bytes.Compare(key, p.Key) >= 0 && (p.unbounded() || bytes.Compare(key, p.End) < 0)
}

func (p Permission) overlaps(o Permission) bool { return p.has(o.Key) || o.has(p.Key) }

// coveredBy reports whether the grants together include all keys of p in its mode.
func (p Permission) coveredBy(grants iter.Seq[Permission]) bool {
	next := p.Key // the first key that is not covered yet
	for advanced := true; advanced; {
		advanced = false
		for g := range grants {
			if g.Mode != p.Mode && g.Mode != ReadWrite || !g.has(next) {
				continue
			}
			if next, advanced = g.End, true; len(next) == 0 {
				next = append(slices.Clip(g.Key), 0)
			}
			if g.unbounded() || !p.has(next) {
				return true
			}
		}
	}
	return false
}
