package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// interval is a range of transaction numbers, including both ends.
type interval struct{ first, last uint64 }

// parseSet reads a GTID set, such as "UUID:1-5:7:TAG:1,UUID:1-3", into sorted intervals by UUID and tag.
// It ignores the suffix #THREAD that a number has in gtid_owned.
func parseSet(text string) map[string][]interval {
	set := map[string][]interval{}
	for part := range strings.SplitSeq(text, ",") {
		fields, tag := strings.Split(strings.TrimSpace(part), ":"), ""
		for _, field := range fields[1:] {
			var i interval
			if n, _ := fmt.Sscanf(field, "%d-%d", &i.first, &i.last); n == 0 {
				tag = ":" + field
			} else {
				set[fields[0]+tag] = append(set[fields[0]+tag], interval{i.first, max(i.first, i.last)})
			}
		}
	}
	for _, intervals := range set {
		slices.SortFunc(intervals, func(a, b interval) int { return cmp.Compare(a.first, b.first) })
	}
	return set
}

// Covers reports whether GTID set b is a subset of a.
func (d Dialect) Covers(a, b string) bool { return d.Subtract(b, a) == "" }

// Subtract returns the GTIDs of a that b lacks.
func (Dialect) Subtract(a, b string) string {
	var parts []string
	set, without := parseSet(a), parseSet(b)
	for _, source := range mapkeys.Sorted(set) {
		text := source
		for _, i := range subtract(set[source], without[source]) {
			if text += fmt.Sprint(":", i.first); i.last > i.first {
				text += fmt.Sprint("-", i.last)
			}
		}
		if text != source {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, ",")
}

// subtract takes intervals that are sorted and may overlap. Those of the result neither overlap nor touch.
func subtract(from, without []interval) (rest []interval) {
	add := func(first, last uint64) {
		if n := len(rest) - 1; first <= last && n >= 0 && first <= rest[n].last+1 {
			rest[n].last = max(rest[n].last, last)
		} else if first <= last {
			rest = append(rest, interval{first, last})
		}
	}
	for _, i := range from {
		for _, gap := range without {
			if gap.first <= i.last && gap.last >= i.first {
				add(i.first, max(gap.first, 1)-1)
				i.first = gap.last + 1
			}
		}
		add(i.first, i.last)
	}
	return rest
}

// From returns the GTIDs of a set that have a server's UUID, with or without a tag.
func (d Dialect) From(set, origin string) string {
	parts := slices.DeleteFunc(strings.Split(set, ","), func(part string) bool { return !strings.HasPrefix(strings.TrimSpace(part), origin+":") })
	return d.Subtract(strings.Join(parts, ","), "")
}
