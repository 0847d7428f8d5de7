package static

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Spell writes a duration as a configuration does.
func Spell(v time.Duration) string {
	if v%time.Second == 0 {
		return strconv.FormatInt(int64(v/time.Second), 10) + "s"
	}
	return v.String()
}

// Duration reads "10", "10s", "500ms", "5min", "1h" and ISO 8601 forms
// such as "PT5M", with years of 365 and months of 30 days.
func Duration(s string) (time.Duration, error) {
	s = strings.TrimSpace(s)
	if strings.HasPrefix(s, "P") {
		return parseISODuration(s)
	}
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q is no duration", s)
	}
	unit, ok := durationUnits[strings.ToLower(strings.TrimSpace(s[len(digits):]))]
	if !ok || n > int64(math.MaxInt64/unit) {
		return 0, fmt.Errorf("%q is no duration", s)
	}
	return time.Duration(n) * unit, nil
}

var durationUnits = map[string]time.Duration{
	"": time.Second, "s": time.Second, "sec": time.Second,
	"ms": time.Millisecond, "msec": time.Millisecond, "us": time.Microsecond, "usec": time.Microsecond,
	"m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour,
}

// parseISODuration reads P1Y2M3W4DT5H6M7S.
func parseISODuration(s string) (time.Duration, error) {
	const day = 24 * time.Hour
	bad := fmt.Errorf("%q is no duration", s)
	date := map[byte]time.Duration{'Y': 365 * day, 'M': 30 * day, 'W': 7 * day, 'D': day}
	clock := map[byte]time.Duration{'H': time.Hour, 'M': time.Minute, 'S': time.Second}
	units, total, number, any := date, time.Duration(0), "", false
	for i := 1; i < len(s); i++ {
		switch c := s[i]; {
		case c >= '0' && c <= '9':
			number += string(c)
		case c == 'T' && number == "":
			units = clock
		default:
			n, err := strconv.ParseInt(number, 10, 32)
			if err != nil || units[c] == 0 || n > int64((math.MaxInt64-total)/units[c]) {
				return 0, bad
			}
			total, number, any = total+time.Duration(n)*units[c], "", true
		}
	}
	if number != "" || !any {
		return 0, bad
	}
	return total, nil
}
