package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/cronexpr"
)

// quartzColumns are the fields of a Quartz expression. Quartz numbers the weekdays from 1 for Sunday.
var quartzColumns = []column{
	{"second", 0, 59, nil}, columns[0], columns[1], columns[2], columns[3], {"weekday", 1, 7, columns[4].names}, {"year", 1970, 2099, nil},
}

// IsQuartz reports whether a text begins with a Quartz expression, which has "?" for the day or for the weekday.
func IsQuartz(text string) bool {
	f := strings.Fields(text)
	return len(f) >= 6 && (f[3] == "?") != (f[5] == "?")
}

// readQuartz reads six or seven fields. Other schedulers give six fields other meanings, so the "?" is required.
func (s *Schedule) readQuartz(f []string) (err error) {
	if !IsQuartz(strings.Join(f, " ")) {
		return errors.New(`a Quartz expression (second, minute, hour, day, month, weekday, optional year) needs ? for either day or weekday`)
	}
	f = append(f, "*")[:len(quartzColumns)]
	s.hourly = f[2][0] == '*' || strings.HasPrefix(f[2], "0/")
	if offset, found := strings.CutPrefix(f[3], "l-"); found {
		days, err := strconv.ParseUint(offset, 10, 8)
		if err != nil || days > 27 {
			return errors.New("the prefix L- must be followed by a number of days up to 27")
		}
		f[3], s.early = "l", time.Duration(days)*24*time.Hour
	}
	for i, c := range quartzColumns {
		if f[i] == "*" || f[i] == "?" && (c.name == "day" || c.name == "weekday") {
			f[i] = "*"
			continue
		}
		var all []string
		for item := range strings.SplitSeq(f[i], ",") {
			values := c.quartzValues(item)
			if len(values) == 0 {
				return fmt.Errorf("%.20q is not a valid %s in a Quartz expression: use values from %d to %d", item, c.name, c.low, c.high)
			}
			all = append(all, values...)
		}
		f[i] = strings.Join(all, ",")
	}
	s.expr, err = cronexpr.Parse(strings.Join(f, " "))
	return err
}

// quartzValues translates one item of a list into cron's values. It returns nil if the item is invalid.
func (c column) quartzValues(item string) (values []string) {
	shift := 0
	if c.name == "weekday" {
		shift = 1
		if i := strings.IndexAny(item, "l#"); item == "l" {
			item = "sat"
		} else if i > 0 && c.number(item[:i]) <= c.high {
			item = strconv.Itoa(c.number(item[:i])-shift) + item[i:]
		}
	}
	if c.special(item) {
		return []string{item}
	}
	if from, step, found := strings.Cut(item, "/"); found {
		item = cmp.Or(from, "*") + "/" + step
	}
	first, last, step, _ := c.span(item)
	size := c.high - c.low + 1
	if min(first, last) < c.low || max(first, last) > c.high || step < 1 || step > size {
		return nil
	}
	if last < first && c.name != "year" { // a range such as 22-2 wraps around
		last += size
	}
	for n := first; n <= last; n += step {
		values = append(values, strconv.Itoa((n-c.low)%size+c.low-shift))
	}
	return values
}
