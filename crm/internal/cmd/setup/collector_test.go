package setup

import "testing"

func TestOnlyALargeHeapOfPlainBytesGrowsLess(t *testing.T) {
	for _, c := range []struct {
		live, withPointers uint64
		want               int
	}{{0, 0, 50}, {4 << 20, 0, 50}, {300 << 20, 250 << 20, 50}, {60 << 20, 20 << 20, 25}, {300 << 20, 10 << 20, 20}} {
		if got := growthFor(c.live, c.withPointers); got != c.want {
			t.Errorf("%d bytes, %d with pointers: %d%%, want %d%%", c.live, c.withPointers, got, c.want)
		}
	}
}
