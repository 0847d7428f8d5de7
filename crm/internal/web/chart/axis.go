package chart

import (
	"math"
	"time"
)

// Axis is a stretch of time.
type Axis struct{ From, To time.Time }

// At is the place of a time in percent of the axis. Times outside lie at its ends.
func (a Axis) At(t time.Time) float64 {
	if !a.To.After(a.From) {
		return 0
	}
	return math.Round(1e4*min(max(float64(t.Sub(a.From))/float64(a.To.Sub(a.From)), 0), 1)) / 100
}

// Has reports whether a time lies on the axis.
func (a Axis) Has(t time.Time) bool { return !t.Before(a.From) && !t.After(a.To) }

// Tick is a round time on an axis.
type Tick struct {
	X     float64 // in percent
	At    time.Time
	Shows string // "second", "minute", "weekday" or "day": what a script needs to write Text in another zone
	Text  string // in UTC
}

const day = 24 * time.Hour

var tickSteps = []time.Duration{
	15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, 4 * day, 7 * day, 14 * day, 28 * day, 56 * day, 91 * day,
}

// Ticks are about as many as asked for, or fewer. None is so near an end that its text would stick out.
func (a Axis) Ticks(most int) (out []Tick) {
	length := a.To.Sub(a.From)
	step := tickSteps[0]
	for _, step = range tickSteps {
		if length/step <= time.Duration(most) && (step >= time.Minute || length/step <= 3) { // labels with seconds are wider
			break
		}
	}
	shows, layout := "minute", "15:04"
	switch {
	case step < time.Minute:
		shows, layout = "second", "15:04:05"
	case step >= day:
		shows, layout = "day", "Jan 2"
	case length > 36*time.Hour:
		shows, layout = "weekday", "Mon 15:04"
	}
	for t := a.From.Truncate(step); t.Before(a.To); t = t.Add(step) {
		if x := a.At(t); x > 4 && x < 96 {
			out = append(out, Tick{x, t, shows, t.UTC().Format(layout)})
		}
	}
	return out
}
