package mysql

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Covers and Subtract agree with a comparison of the single transactions, also for tags and for sets that were joined by a comma.
func TestCovers(t *testing.T) {
	draw := func(t *rapid.T, most int) (string, map[string]bool) {
		var parts []string
		all := map[string]bool{}
		for range rapid.IntRange(1, most).Draw(t, "parts") {
			source := rapid.SampledFrom([]string{"3e11-fa47", "3e11-fa47:tag", "2174-b383"}).Draw(t, "source")
			text := source
			for range rapid.IntRange(1, 2).Draw(t, "intervals") {
				first := rapid.IntRange(1, 6).Draw(t, "first")
				last := rapid.IntRange(first, 6).Draw(t, "last")
				text += strings.TrimSuffix(fmt.Sprintf(":%d-%d", first, last), fmt.Sprint("-", first))
				for n := first; n <= last; n++ {
					all[fmt.Sprint(source, n)] = true
				}
			}
			parts = append(parts, text)
		}
		return strings.Join(parts, ",\n"), all
	}
	rapid.Check(t, func(t *rapid.T) {
		a, inA := draw(t, 8)
		b, missing := draw(t, 2)
		maps.DeleteFunc(missing, func(id string, _ bool) bool { return inA[id] })
		if got := (Dialect{}).Covers(a, b); got != (len(missing) == 0) {
			t.Fatalf("%q covers %q: %t", a, b, got)
		}
		rest, one := Dialect{}.Subtract(b, a), []string{}
		for id := range missing {
			one = append(one, id[:len(id)-1]+":"+id[len(id)-1:])
		}
		if want := (Dialect{}).Subtract(strings.Join(one, ","), ""); rest != want {
			t.Fatalf("%q without %q is %q, want %q", b, a, rest, want)
		}
	})
}
