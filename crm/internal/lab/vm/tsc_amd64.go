package vm

import (
	"math"
	"time"
)

func readTSC() int64

// measureTSC returns the frequency of the CPU's time stamp counter in kHz. An emulated kernel reads
// the same counter, but cannot calibrate it on a busy machine, and its clock then runs at the wrong rate.
func measureTSC() int64 {
	first, began := sampleTSC()
	<-time.After(100 * time.Millisecond)
	last, ended := sampleTSC()
	return int64(float64(last-first) / ended.Sub(began).Seconds() / 1000)
}

// sampleTSC reads the counter and the clock together, and returns the reading that was delayed least.
func sampleTSC() (ticks int64, at time.Time) {
	shortest := int64(math.MaxInt64)
	for range 100 {
		before, now, after := readTSC(), time.Now(), readTSC()
		if after-before < shortest {
			shortest, ticks, at = after-before, before, now
		}
	}
	return ticks, at
}
