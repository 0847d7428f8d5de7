package nodeset

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// hole stands in a pattern for a number.
const hole = "\x00"

var digits = regexp.MustCompile(`[0-9]+`)

// block is all names that a pattern makes with one number of each axis: r[1-2]n[1-4].
type block struct {
	pattern string
	axes    [][]string
}

// Compare orders names as people count: n9 comes before n10.
func Compare(a, b string) int {
	return cmp.Or(
		cmp.Compare(digits.ReplaceAllString(a, hole), digits.ReplaceAllString(b, hole)),
		slices.CompareFunc(digits.FindAllString(a, -1), digits.FindAllString(b, -1), compareNumbers))
}

func compareNumbers(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

// Fold writes names as a short set: n1, n2, n3 and n7 are "n[1-3,7]". Their order and repetitions do not matter.
func Fold(names []string) string {
	var blocks []block
	axes := 0
	for _, name := range slices.Compact(slices.SortedFunc(slices.Values(names), Compare)) {
		b := block{pattern: digits.ReplaceAllString(name, hole)}
		for _, number := range digits.FindAllString(name, -1) {
			b.axes = append(b.axes, []string{number})
		}
		blocks, axes = append(blocks, b), max(axes, len(b.axes))
	}
	for axis := axes - 1; axis >= 0; axis-- {
		blocks = mergeAlong(axis, blocks)
	}
	return strings.Join(lists.Map(blocks, func(b block) string { return b.text(-1) }), ",")
}

// mergeAlong joins the blocks that differ in one axis only. Sorted blocks give sorted axes.
func mergeAlong(axis int, blocks []block) (merged []block) {
	places := map[string]int{}
	for _, b := range blocks {
		rest := b.text(axis)
		if i, found := places[rest]; found {
			merged[i].axes[axis] = append(merged[i].axes[axis], b.axes[axis]...)
			continue
		}
		places[rest] = len(merged)
		merged = append(merged, b)
	}
	return merged
}

// text writes a block, and leaves the hole of one axis open.
func (b block) text(open int) string {
	parts := strings.Split(b.pattern, hole)
	for i, numbers := range b.axes {
		switch {
		case i == open:
			parts[i] += hole
		case len(numbers) == 1:
			parts[i] += numbers[0]
		default:
			parts[i] += "[" + foldNumbers(numbers) + "]"
		}
	}
	return strings.Join(parts, "")
}

// foldNumbers writes sorted numbers as ranges.
func foldNumbers(numbers []string) string {
	var ranges []string
	for len(numbers) > 0 {
		first, n := numbers[0], 1
		for n < len(numbers) && continues(first, numbers[n-1], numbers[n]) {
			n++
		}
		if n > 1 {
			first += "-" + numbers[n-1]
		}
		ranges, numbers = append(ranges, first), numbers[n:]
	}
	return strings.Join(ranges, ",")
}

// continues reports whether the range from first to last can take next. With leading zeros its width is fixed.
func continues(first, last, next string) bool {
	return value(last) >= 0 && value(next) == value(last)+1 && (len(next) == len(first) || !padded(first) && !padded(next))
}
