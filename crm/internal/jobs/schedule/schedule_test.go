package schedule

import (
	"archive/zip"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// zones have changes of half an hour, of two hours, at midnight and for Ramadan. A full run takes all zones.
func zones(t *testing.T) []string {
	if !testenv.Soak() {
		return []string{"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Africa/Casablanca", "Antarctica/Troll"}
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	all, err := zip.OpenReader(strings.TrimSpace(string(root)) + "/lib/time/zoneinfo.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer all.Close()
	var names []string
	for _, f := range all.File {
		names = append(names, f.Name)
	}
	return names
}

// The twin walks minute by minute. It fires a fixed time when the clock first shows it or a later one.
func TestEveryLocalDayFiresOnce(t *testing.T) {
	const day = 24 * 60
	begin, end := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	tables := []struct {
		text    string
		hourly  bool
		matches func(minute int64) bool // of the day
	}{
		{"30 2 * * *", false, func(m int64) bool { return m == 150 }},
		{"0 0 * * *", false, func(m int64) bool { return m == 0 }},
		{"45 23 * * *", false, func(m int64) bool { return m == day-15 }},
		{"0,30 1-3 * * *", false, func(m int64) bool { return m%30 == 0 && m >= 60 && m < 240 }},
		{"15 */2 * * *", true, func(m int64) bool { return m%120 == 15 }},
	}
	firings := 0
	for _, name := range zones(t) {
		zone, err := Zone(name)
		if err != nil {
			t.Fatal(err)
		}
		want, days := make([][]int64, len(tables)), map[int64]int{}
		_, offset := begin.In(zone).Zone()
		for at, highest := begin.Unix()/60+1, (begin.Unix()+int64(offset))/60; at <= end.Unix()/60; at++ {
			if at%15 == 0 { // no zone changes in between
				_, offset = time.Unix(60*at, 0).In(zone).Zone()
			}
			wall := at + int64(offset)/60
			for i, table := range tables {
				fires := table.hourly && table.matches(wall%day)
				for passed := highest + 1; !table.hourly && passed <= wall; passed++ {
					if table.matches(passed % day) {
						if fires = true; i == 0 {
							days[passed/day]++
						}
					}
				}
				if fires {
					want[i] = append(want[i], 60*at)
				}
			}
			highest = max(highest, wall)
		}
		if len(days) != len(want[0]) || len(days) < 1095 {
			t.Errorf("%s: the twin fires %d times on %d days", name, len(want[0]), len(days))
		}
		for i, table := range tables {
			s, err := Parse(table.text, zone)
			if err != nil {
				t.Fatal(err)
			}
			at := begin.In(zone)
			for _, next := range want[i] {
				if at = s.Next(at); at.Unix() != next {
					t.Fatalf("%s, %s: got %v, not %v", name, table.text, at, time.Unix(next, 0).In(zone))
				}
				firings++
			}
		}
	}
	t.Logf("%d firings in %d zones", firings, len(zones(t)))
}

// field draws the text of a field, and the numbers that it means.
func field(t *rapid.T, c column) (string, []int) {
	var items []string
	var numbers []int
	for range rapid.IntRange(1, 2).Draw(t, "items") {
		first := rapid.IntRange(c.low, c.high).Draw(t, "first")
		last, step := rapid.IntRange(first, c.high).Draw(t, "last"), rapid.IntRange(1, c.high).Draw(t, "step")
		word := func(n int) string {
			if n-c.low < len(c.names) && rapid.Bool().Draw(t, "named") {
				return strings.ToUpper(c.names[n-c.low][:3])
			}
			return fmt.Sprintf("%02d", n)
		}
		item := ""
		switch rapid.IntRange(0, 4).Draw(t, "form") {
		case 0:
			item, first, last, step = "*", c.low, c.high, 1
		case 1:
			item, first, last = fmt.Sprint("*/", step), c.low, c.high
		case 2:
			item, last = word(first), first
		case 3:
			item, step = word(first)+"-"+word(last), 1
		case 4:
			item = fmt.Sprint(word(first), "-", word(last), "/", step)
		}
		for items = append(items, item); first <= last; first += step {
			numbers = append(numbers, first)
		}
	}
	return strings.Join(items, ","), numbers
}

func TestFieldsMeanWhatCrontabSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		texts, sets := make([]string, 5), make([][]int, 5)
		for i, c := range columns {
			texts[i], sets[i] = field(t, c)
		}
		onDay := func(at time.Time) bool {
			day, weekday := slices.Contains(sets[2], at.Day()), slices.ContainsFunc(sets[4], func(n int) bool { return n%7 == int(at.Weekday()) })
			if texts[2][0] == '*' || texts[4][0] == '*' {
				return day && weekday && slices.Contains(sets[3], int(at.Month()))
			}
			return (day || weekday) && slices.Contains(sets[3], int(at.Month()))
		}
		twin := func(at time.Time) time.Time {
			for at = at.Truncate(time.Minute).Add(time.Minute); at.Year() < 2100; at = at.Add(time.Minute) {
				if !onDay(at) {
					at = at.Truncate(24 * time.Hour).Add(24*time.Hour - time.Minute)
				} else if slices.Contains(sets[0], at.Minute()) && slices.Contains(sets[1], at.Hour()) {
					return at
				}
			}
			return time.Time{}
		}
		from := time.Unix(rapid.Int64Range(1_800_000_000, 1_900_000_000).Draw(t, "from"), 0).UTC()
		s, err := Parse(strings.Join(texts, " "), time.UTC)
		if (err != nil) != twin(from).IsZero() {
			t.Fatalf("%v: %v, and the twin fires at %v", texts, err, twin(from))
		}
		for at, n := from, 0; err == nil && n < 20 && !twin(at).IsZero(); n++ {
			want := twin(at)
			if at = s.Next(at); !at.Equal(want) {
				t.Fatalf("%v: got %v, not %v", texts, at, want)
			}
			if got := s.Latest(from, at.Add(59*time.Second)); !got.Equal(at) {
				t.Fatalf("%v: the latest one is %v, not %v", texts, got, at)
			}
		}
	})
}

func TestSpecialDaysAndMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"0 0 L * *":       "2027-01-31 00:00:00",
		"0 9 2W * *":      "2027-01-01 09:00:00",
		"0 0 * * 5L":      "2027-01-29 00:00:00",
		"0 0 * * fri#2":   "2027-01-08 00:00:00",
		"0 0 * * sat-sun": "2027-01-02 00:00:00",
		"0 0 29 2 *":      "2028-02-29 00:00:00",
		"@Weekly":         "2027-01-03 00:00:00",
		"@every 90s":      "2027-01-01 00:01:30",
		"0 0 31 2 *":      "never occurs",
		"31 2 * *":        "minute, hour, day",
		"0 30 2 * * *":    "minute, hour, day",
		"60 * * * *":      `"60" is not a valid minute`,
		"0 22-2 * * *":    "ascending ranges",
		"*/0 * * * *":     "is not a valid minute",
		"0 0 , * *":       "is not a valid day",
		"0 0 * * 9L":      "is not a valid weekday",
		"@every 5s":       "at least 10",
		"@reboot":         "@reboot is not supported",

		"0 0 12 * * ?":         "2027-01-01 12:00:00",
		"0/5 * * * * ?":        "2027-01-01 00:00:05",
		"30 15 10 ? * 1":       "2027-01-03 10:15:30",
		"0 0 0 ? * 2-6":        "2027-01-04 00:00:00",
		"0 0 0 ? * SAT-MON":    "2027-01-02 00:00:00",
		"0 0 0 ? * L":          "2027-01-02 00:00:00",
		"0 0 0 ? * 6L":         "2027-01-29 00:00:00",
		"0 0 0 ? * 6#3":        "2027-01-15 00:00:00",
		"0 0 0 L-2 FEB ?":      "2027-02-26 00:00:00",
		"0 0 0 LW * ? *":       "2027-01-29 00:00:00",
		"0 0 22-2 * * ?":       "2027-01-01 01:00:00",
		"0 0 0 1/5 JUL ? 2030": "2030-07-01 00:00:00",
		"0 0 0 * * ? 2005":     "never occurs",
		"0 0 0 ? * 0":          "not a valid weekday",
		"0 0 0 ? * 8L":         "not a valid weekday",
		"0 0 0 ? * ?":          "either day or weekday",
	} {
		s, err := Parse(text, time.UTC)
		got := fmt.Sprint(err)
		if err == nil {
			got = s.Next(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)).Format(time.DateTime)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s gives %s, not %s", text, got, want)
		}
	}
}

// A leader whose zone has other rules sees 02:30 an hour after the one that has fired it.
func TestOtherRulesRepeatNoFiring(t *testing.T) {
	s, _ := Parse("30 2 * * *", time.FixedZone("", 3600))
	fired := time.Date(2027, 6, 1, 2, 30, 0, 0, time.FixedZone("", 7200))
	if next := s.Next(fired); next.Day() != 2 {
		t.Errorf("it fires again at %v", next)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("*/5 1-3,7 lw jan-jun 5#2")
	f.Fuzz(func(t *testing.T, text string) {
		now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
		if s, err := Parse(text, time.UTC); err == nil && !s.Next(now).After(now) && !(IsQuartz(text) && s.Next(now).IsZero()) { // its years may be over
			t.Errorf("%q is followed by %v", text, s.Next(now))
		}
	})
}
