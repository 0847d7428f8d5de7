package console

import (
	"strings"
	"testing"
	"time"
)

// Wherever a time was taken, each page tells it in one zone, and names it.
func TestStampsHaveOneZone(t *testing.T) {
	at := time.Date(2026, 12, 22, 0, 0, 19, 0, time.UTC)
	for _, zone := range []*time.Location{time.UTC, time.FixedZone("IST", 5*3600+1800), time.FixedZone("", -11*3600)} {
		if got := Stamp(at.In(zone)); got != "2026-12-22 00:00:19 UTC" {
			t.Errorf("in zone %s it is %s", zone, got)
		}
	}
}

// Letters that take two columns keep a table straight.
func TestTablesAreStraight(t *testing.T) {
	if got := Table([][]string{{"東京", "1"}, {"ab", "2"}, {"köln", "3"}}); got != strings.Join([]string{"東京  1", "ab    2", "köln  3", ""}, "\n") {
		t.Errorf("\n%s", got)
	}
}
