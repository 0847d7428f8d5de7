package policy

import (
	"testing"
	"time"
)

// TestPeriodsAndLeapYears: until when a period lasts, as Pacemaker counts.
func TestPeriodsAndLeapYears(t *testing.T) {
	for _, c := range []struct {
		start  string
		period isoDuration
		end    string
	}{
		{"2024-02-28", isoDuration{years: 1}, "2025-02-28 00:00:00"},
		{"2024-02-29", isoDuration{years: 1}, "2025-03-01 00:00:00"},
		{"2024-02-29", isoDuration{years: 4}, "2028-02-29 00:00:00"},
		{"2024-06-15T10:20:30Z", isoDuration{years: 1}, "2025-06-16 10:20:30"},
		{"2023-03-01", isoDuration{years: 1}, "2024-02-29 00:00:00"},
		{"2024-12-31", isoDuration{years: 1}, "2025-12-31 23:59:59"},
		{"2023-12-31", isoDuration{years: 1}, "2024-12-30 00:00:00"},
		{"2024-02-29", isoDuration{months: 12}, "2025-02-28 00:00:00"},
		{"2023-03-01", isoDuration{months: 12}, "2024-03-01 00:00:00"},
		{"2024-12-31", isoDuration{months: 1}, "2025-01-31 00:00:00"},
		{"2024-01-30", isoDuration{years: 1, months: 1}, "2025-02-28 00:00:00"},
		{"2024-02-28", isoDuration{years: 1, days: 1}, "2025-03-01 00:00:00"},
	} {
		start, ok := parseDate(c.start, time.Time{})
		if !ok {
			t.Fatalf("%s is no date", c.start)
		}
		if got := c.period.addTo(start).Format(time.DateTime); got != c.end {
			t.Errorf("%+v from %s ends at %s, want %s", c.period, c.start, got, c.end)
		}
	}
}
