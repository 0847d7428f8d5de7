// Package bytesize parses and formats human-readable data sizes, such as "16MB".
package bytesize

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
)

var sizes = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([0-9]{1,12}) *([kmgt]?)(?:i?b)?$`) })

// Parse reads "16MB" as PostgreSQL and Patroni do: units are powers of 1024. It is false for
// what is no size, or is more than a number holds.
func Parse(text string) (uint64, bool) {
	m := sizes().FindStringSubmatch(strings.ToLower(strings.TrimSpace(text)))
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseUint(m[1], 10, 64)
	shift := map[string]uint{"": 0, "k": 10, "m": 20, "g": 30, "t": 40}[m[2]]
	return n << shift, err == nil && n<<shift>>shift == n
}

// Text writes an amount exactly, in the largest unit that divides it: "64MiB". Parse reads it.
func Text(n int64) string {
	unit := "B"
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if n == 0 || n%1024 != 0 {
			break
		}
		n, unit = n/1024, larger
	}
	return strconv.FormatInt(n, 10) + unit
}

// About writes an amount for people, to a tenth of its unit: "9.1MiB".
func About(n int64) string {
	amount, unit := float64(n), "B"
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if amount >= 1024 {
			amount, unit = amount/1024, larger
		}
	}
	return strings.TrimSuffix(strconv.FormatFloat(amount, 'f', 1, 64), ".0") + unit
}
