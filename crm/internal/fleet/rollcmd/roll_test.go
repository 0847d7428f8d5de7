package rollcmd

import (
	"testing"
	"time"
)

func TestNextTime(t *testing.T) {
	now := time.Date(2027, 1, 3, 12, 0, 0, 0, time.UTC) // a Sunday
	for text, want := range map[string]string{
		"13:00": "01-03 13:00", "03:00": "01-04 03:00", "Sun 03:00": "01-10 03:00", "sunday 12:01": "01-03 12:01", "Tue 3:30": "01-05 03:30",
		"2027-02-01 03:00": "02-01 03:00", "2027-02-01T03:00:00+01:00": "02-01 02:00",
		"2027-01-01 03:00": "", "S 03:00": "", "Sun": "", "25:00": "", "Fun 03:00": "", " ": "",
	} {
		at, err := nextTime(text, now)
		if got := at.UTC().Format("01-02 15:04"); (err != nil) != (want == "") || err == nil && got != want {
			t.Errorf("%q is %s, %v; want %q", text, got, err, want)
		}
	}
}
