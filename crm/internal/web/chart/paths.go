package chart

import (
	"math"
	"strconv"
)

// Height is that of a drawing. Its width is twice the number of values, so that each has a middle.
const Height = 200

// Top is the round number at or above a value at which a scale ends. Its half is round too. Bytes go by powers of two.
func Top(highest float64, bytes bool) float64 {
	if bytes {
		return math.Exp2(math.Ceil(math.Log2(max(highest, 1024))))
	}
	highest = max(highest, 0.002)
	decade := math.Pow10(int(math.Floor(math.Log10(highest))))
	for _, factor := range []float64{1, 2, 4, 6} {
		if highest <= factor*decade {
			return factor * decade
		}
	}
	return 10 * decade
}

// Spiky reports whether a linear scale up to top would flatten a series: three quarters of the
// positive values lie in the lowest tenth.
func Spiky(values []float32, top float64) bool {
	positive, low := 0, 0
	for _, v := range values {
		if v > 0 {
			positive++
			if float64(v) < top/10 {
				low++
			}
		}
	}
	return low > 0 && 4*low >= 3*positive
}

// SquareRoot maps values to a square-root scale with the same top. The middle of that scale is top/4.
func SquareRoot(values []float32, top float64) []float32 {
	out := make([]float32, len(values))
	for i, v := range values {
		out[i] = float32(math.Sqrt(float64(v) * top))
	}
	return out
}

// Line is the SVG path through values, on a scale from 0 to top. NaN interrupts it. A value between two gaps
// is as wide as its step.
func Line(values []float32, top float64) string { return path(values, top, false) }

// Area is the path around what lies below the line.
func Area(values []float32, top float64) string { return path(values, top, true) }

func path(values []float32, top float64, closed bool) string {
	var out []byte
	add := func(verb byte, numbers ...int) {
		for _, n := range numbers {
			out, verb = strconv.AppendInt(append(out, verb), int64(n), 10), ' '
		}
	}
	y := func(i int) int { return Height - int(math.Round(Height*min(max(float64(values[i])/top, 0), 1))) }
	known := func(i int) bool { return i >= 0 && i < len(values) && !IsGap(values[i]) }
	for i := range values {
		if !known(i) {
			continue
		}
		begins, ends := !known(i-1), !known(i+1)
		if begins && closed {
			add('M', 2*i, Height, 2*i, y(i))
		} else if begins {
			add('M', 2*i, y(i))
		}
		if !begins && y(i-1) != y(i) || !ends && y(i+1) != y(i) { // a level stretch needs only its ends
			add(' ', 2*i+1, y(i))
		}
		if ends {
			add(' ', 2*i+2, y(i))
		}
		if ends && closed {
			add(' ', 2*i+2, Height)
		}
	}
	return string(out)
}

// IsGap reports whether nothing was measured.
func IsGap(v float32) bool { return math.IsNaN(float64(v)) }

// Highest is the greatest value and its place, or NaN and -1.
func Highest(values []float32) (value float64, at int) {
	value, at = math.NaN(), -1
	for i, v := range values {
		if !IsGap(v) && (at < 0 || float64(v) > value) {
			value, at = float64(v), i
		}
	}
	return value, at
}

// Last is the value at the end, or NaN. The newest steps may not be measured yet, so it looks back by two.
func Last(values []float32) float64 {
	for i := len(values) - 1; i >= max(len(values)-3, 0); i-- {
		if !IsGap(values[i]) {
			return float64(values[i])
		}
	}
	return math.NaN()
}
