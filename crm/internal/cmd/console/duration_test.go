package console

import (
	"testing"
	"time"
)

// Every flag that says how long reads the same words.
func TestDurationsOfACommandLine(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"10": 10 * time.Second, "90s": 90 * time.Second, "1h0m0s": time.Hour, "1d": day, "2 days": 2 * day, "1d12h": 36 * time.Hour,
		"P30D": 30 * day, "P1DT2H": 26 * time.Hour, "PT5M": 5 * time.Minute,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "-1d", "soon", "99999d", "1d1d", "1.5d"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is taken for %v", text, got)
		}
	}
}

func TestParseSince(t *testing.T) {
	now := time.Date(2026, 3, 2, 1, 30, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"":                     "0001-01-01 00:00:00",
		"3h":                   "2026-03-01 22:30:00",
		"2d":                   "2026-02-28 01:30:00",
		"01:00":                "2026-03-02 01:00:00",
		"22:00":                "2026-03-01 22:00:00",
		"2026-03-01":           "2026-03-01 00:00:00",
		"2026-03-01 22:10":     "2026-03-01 22:10:00",
		"2026-03-01T22:10:05Z": "2026-03-01 22:10:05",
	} {
		at, err := ParseSince(text, now)
		if got := at.UTC().Format("2006-01-02 15:04:05"); err != nil || got != want {
			t.Errorf("%q is %s, not %s: %v", text, got, want, err)
		}
	}
	for _, text := range []string{"yesterday", "25:00", "-"} {
		if at, err := ParseSince(text, now); err == nil {
			t.Errorf("%q is %v", text, at)
		}
	}
}
