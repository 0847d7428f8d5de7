package metrics

import (
	"math"
	"slices"
	"time"
)

// Frame is what one node has measured at one moment, or during one step.
type Frame struct {
	At       int64 // seconds since 1970, at the beginning of the step
	Subjects []Subject
}

// MaxMetrics is the most that one kind can have.
const MaxMetrics = 16

// Subject has the values of the node, or of one disk, interface or resource, in the order of [Kind.Metrics].
// NaN was not measured.
type Subject struct {
	Kind       Kind
	Name       string
	Count      uint16 // the measurements in it
	Mean, Peak [MaxMetrics]float32
}

var gap = float32(math.NaN())

func isGap(v float32) bool { return v != v }

// NewSubject is one measurement, without values yet.
func NewSubject(k Kind, name string) Subject {
	s := Subject{Kind: k, Name: name, Count: 1}
	for i := range s.Mean {
		s.Mean[i], s.Peak[i] = gap, gap
	}
	return s
}

func (s *Subject) place(m Metric) int {
	return slices.IndexFunc(s.Kind.Metrics(), func(i Info) bool { return i.Metric == m })
}

// Set takes a value of a metric of the subject's kind. A ratio stays at or below 1.
func (s *Subject) Set(m Metric, v float64) {
	i := s.place(m)
	if s.Kind.Metrics()[i].Unit == Ratio {
		v = min(v, 1)
	}
	s.Mean[i], s.Peak[i] = float32(v), float32(v)
}

// Get is the mean of a metric of the subject's kind.
func (s *Subject) Get(m Metric) float64 { return float64(s.Mean[s.place(m)]) }

// Merge adds the measurements of another frame.
func (f *Frame) Merge(other Frame) {
	for _, o := range other.Subjects {
		at := slices.IndexFunc(f.Subjects, func(s Subject) bool { return s.Kind == o.Kind && s.Name == o.Name })
		if at < 0 {
			f.Subjects = append(f.Subjects, o)
			continue
		}
		s := &f.Subjects[at]
		s.Count = uint16(min(int(s.Count)+int(o.Count), math.MaxUint16))
		for i := range s.Mean {
			blend(&s.Mean[i], &s.Peak[i], o.Mean[i], o.Peak[i], float32(o.Count)/float32(s.Count))
		}
	}
}

// blend adds a mean and a peak that have that share of all measurements.
func blend(mean, peak *float32, otherMean, otherPeak, share float32) {
	switch {
	case isGap(otherMean):
	case isGap(*mean):
		*mean, *peak = otherMean, otherPeak
	default:
		*mean, *peak = *mean+(otherMean-*mean)*share, max(*peak, otherPeak)
	}
}

// Sample is the frame as the API tells it.
func (f Frame) Sample(node string) Sample {
	out := Sample{Node: node, At: time.Unix(f.At, 0).UTC(), Values: Reading{}, Disks: map[string]Reading{}, Interfaces: map[string]Reading{}, Resources: map[string]Reading{}}
	for _, s := range f.Subjects {
		r := Reading{}
		for i, info := range s.Kind.Metrics() {
			if v := float64(s.Mean[i]); !math.IsNaN(v) && !math.IsInf(v, 0) {
				r[info.Metric] = math.Round(v*1e4) / 1e4
			}
		}
		if s.Kind == Node {
			out.Values = r
		} else if len(r) > 0 {
			out.Of(s.Kind)[s.Name] = r
		}
	}
	return out
}
