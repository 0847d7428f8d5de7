package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
				tag = field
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
func (Dialect) Covers(a, b string) bool {
	have := parseSet(a)
	for source, intervals := range parseSet(b) {
		for _, missing := range intervals {
			for _, i := range have[source] {
				if i.first <= missing.first {
					missing.first = max(missing.first, i.last+1)
				}
			}
			if missing.first <= missing.last {
				return false
			}
		}
	}
	return true
}
