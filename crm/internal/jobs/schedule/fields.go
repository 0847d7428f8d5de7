package schedule

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/cronexpr"
)

// column is one of the five fields.
type column struct {
	name      string
	low, high int
	names     []string // from low on
}

var columns = []column{
	{"minute", 0, 59, nil},
	{"hour", 0, 23, nil},
	{"day", 1, 31, nil},
	{"month", 1, 12, strings.Fields("january february march april may june july august september october november december")},
	{"weekday", 0, 7, strings.Fields("sunday monday tuesday wednesday thursday friday saturday")},
}

// spelled checks a field, and lists the numbers of its ranges. The library leaves open what it makes of a wrong
// field, and of a range that ends on Sunday.
func (c column) spelled(field string) (string, error) {
	if field == "*" {
		return field, nil
	}
	var out []string
	for item := range strings.SplitSeq(field, ",") {
		if c.special(item) {
			out = append(out, item)
			continue
		}
		first, last, step, ok := c.span(item)
		if !ok {
			return "", fmt.Errorf("%.20q is not a valid %s: use numbers or ascending ranges from %d to %d, optionally with a step as in */5", item, c.name, c.low, c.high)
		}
		for n := first; n <= last; n += step {
			out = append(out, strconv.Itoa(n))
		}
	}
	return strings.Join(out, ","), nil
}

// special says whether an item is a last day (L, 5L), a working day (15W, LW), or a second Friday (5#2).
func (c column) special(item string) bool {
	around := map[string]string{"day": "0 0 %s * *", "weekday": "0 0 * * %s"}[c.name]
	if around == "" || strings.ContainsAny(item, "-/") || !strings.ContainsAny(item[max(len(item)-2, 0):], "lw#") {
		return false
	}
	_, err := cronexpr.Parse(fmt.Sprintf(around, item))
	return err == nil
}

func (c column) span(item string) (first, last, step int, ok bool) {
	item, by, stepped := strings.Cut(item, "/")
	from, to, ranged := strings.Cut(item, "-")
	first, last, step = c.number(from), c.number(to), 1
	switch {
	case item == "*":
		first, last = c.low, c.high
	case !ranged && stepped:
		last = c.high
	case !ranged:
		last = first
	case c.name == "weekday" && last == 0 && first > 0:
		last = 7
	}
	if stepped {
		step, _ = strconv.Atoi(by)
	}
	return first, last, step, c.low <= first && first <= last && last <= c.high && 0 < step && step <= c.high+1
}

// number is -1 for what is none.
func (c column) number(word string) int {
	if i := slices.IndexFunc(c.names, func(name string) bool { return len(word) >= 3 && strings.HasPrefix(name, word) }); i >= 0 {
		return c.low + i
	}
	if n, err := strconv.ParseUint(word, 10, 16); err == nil {
		return int(n)
	}
	return -1
}
