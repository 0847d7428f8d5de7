package setup

import (
	"testing"
	"time"
)

func TestHowFarAHeapGrows(t *testing.T) {
	before := heap{at: time.Unix(1, 0)}
	for name, c := range map[string]struct {
		heap
		want int
	}{
		"idle":           {heap{live: 4 << 20, allocated: 2 << 20}, 50},
		"busy":           {heap{live: 6 << 20, allocated: 50 << 20}, 200},
		"many resources": {heap{live: 300 << 20, withPointers: 250 << 20, allocated: 150 << 20}, 25},
		"many znodes":    {heap{live: 60 << 20, withPointers: 20 << 20, allocated: 50 << 20}, 25},
		"large values":   {heap{live: 300 << 20, withPointers: 10 << 20}, 20},
	} {
		if c.at = time.Unix(2, 0); c.growthAfter(before) != c.want {
			t.Errorf("%s: %d%%, want %d%%", name, c.growthAfter(before), c.want)
		}
	}
}
