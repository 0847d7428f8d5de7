package chart

import (
	"fmt"
	"math"
	"testing"
	"time"
)

func TestAGapInterruptsAPath(t *testing.T) {
	gap := float32(math.NaN())
	for _, x := range []struct {
		values     []float32
		line, area string
	}{
		{[]float32{0, 1}, "M0 200 1 200 3 0 4 0", "M0 200 0 200 1 200 3 0 4 0 4 200"},
		{[]float32{1, gap, 0.5}, "M0 0 2 0M4 100 6 100", "M0 200 0 0 2 0 2 200M4 200 4 100 6 100 6 200"},
		{[]float32{7, 7, 7, 7}, "M0 0 8 0", "M0 200 0 0 8 0 8 200"},
		{[]float32{gap, gap}, "", ""},
	} {
		if line, area := Line(x.values, 1), Area(x.values, 1); line != x.line || area != x.area {
			t.Errorf("%v: %q and %q", x.values, line, area)
		}
	}
	if last := Last([]float32{1, gap, gap, gap}); !math.IsNaN(last) {
		t.Errorf("an old value counts as the last: %v", last)
	}
}

func TestScalesEndAtRoundNumbers(t *testing.T) {
	if got := fmt.Sprint(Top(0, false), Top(1, false), Top(1.3, false), Top(73, false), Top(0, true), Top(3000, true)); got != "0.002 1 2 100 1024 4096" {
		t.Error(got)
	}
}

func TestEachLengthHasAFewTicks(t *testing.T) {
	end := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	for length := time.Minute; length <= 366*day; length += length / 3 {
		if ticks := (Axis{end.Add(-length), end}).Ticks(5); len(ticks) < 1 || len(ticks) > 6 {
			t.Errorf("%v has %v", length, ticks)
		}
	}
}
