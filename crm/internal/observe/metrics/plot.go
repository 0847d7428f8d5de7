package metrics

import (
	"cmp"
	"slices"
	"time"
)

// Tier is one resolution at which figures are kept.
type Tier struct {
	Step  int64 // seconds
	Slots int64
}

// Tiers cover an hour, thirty hours, a week, a month and a year. They are the layout of the file, and can not change.
var Tiers = []Tier{{10, 370}, {60, 1800}, {15 * 60, 680}, {3600, 750}, {12 * 3600, 735}}

// Plot is a query as each member gets it, so that all answer on the same axis.
type Plot struct {
	Tier      int      `json:"tier"`
	Start     int64    `json:"start"`
	Step      int64    `json:"step"` // a multiple of the tier's
	Points    int64    `json:"points"`
	Metrics   []Metric `json:"metrics"`
	Resources []string `json:"resources,omitempty"` // none is all
}

// settle is the time in which all nodes have taken a measurement. A sum of only some would dip at its end.
const settle = 2 * time.Second

// Plot takes the finest tier that reaches back far enough. resources are the primitives of the query's resource.
func (q Query) Plot(now time.Time, resources []string) Plot {
	until := now.Add(-settle).Unix()
	if !q.Until.IsZero() {
		until = min(until, q.Until.Unix())
	}
	span := int64(cmp.Or(q.Span, time.Hour) / time.Second)
	p := Plot{Metrics: q.Metrics, Resources: resources}
	for p.Tier < len(Tiers)-1 && now.Unix()-until+span > Tiers[p.Tier].Step*Tiers[p.Tier].Slots {
		p.Tier++
	}
	p.Step = Tiers[p.Tier].Step
	if q.Points > 0 {
		p.Step *= parts(parts(span, p.Step), int64(q.Points))
	}
	p.Points = parts(span, p.Step)
	p.Start = (until/p.Step - p.Points + 1) * p.Step
	if len(p.Metrics) == 0 {
		for _, m := range All {
			if q.Resource != "" && m.Kind == Resource || q.Resource == "" && (len(q.Nodes) == 1 || m.Kind == Node) {
				p.Metrics = append(p.Metrics, m.Metric)
			}
		}
	}
	return p
}

// parts is how many of that size it takes to cover a length.
func parts(length, size int64) int64 { return (length-1)/size + 1 }

// Valid reports whether [Query.Plot] can have made it.
func (p Plot) Valid() bool {
	return p.Tier >= 0 && p.Tier < len(Tiers) && p.Step > 0 && p.Step <= int64(Longest/time.Second) && p.Points > 0 && p.Points <= Tiers[p.Tier].Slots
}

// End is where the last step ends.
func (p Plot) End() int64 { return p.Start + p.Points*p.Step }

// maxSeries bounds the answer of one node, whose disks and resources of a year may have many names.
const maxSeries = 1024

// Draw makes the series of one node. each tells the frames, in any order.
func (p Plot) Draw(node string, each func(tell func(Frame))) (out []Series) {
	type subject struct {
		kind Kind
		name string
	}
	type line struct {
		counts []float32       // of the measurements in each step
		series [MaxMetrics]int // by metric, 1 + its index in out
	}
	wanted, lines := p.wanted(), map[subject]*line{}
	each(func(f Frame) {
		if f.At < p.Start || f.At >= p.End() {
			return
		}
		at := (f.At - p.Start) / p.Step
		for i := range f.Subjects {
			s := &f.Subjects[i]
			if len(wanted[s.Kind]) == 0 || s.Kind == Resource && len(p.Resources) > 0 && !slices.Contains(p.Resources, s.Name) {
				continue
			}
			l := lines[subject{s.Kind, s.Name}]
			if l == nil && len(out) >= maxSeries {
				continue
			} else if l == nil {
				l = &line{counts: make([]float32, p.Points)}
				lines[subject{s.Kind, s.Name}] = l
			}
			l.counts[at] += float32(s.Count)
			for _, m := range wanted[s.Kind] {
				if isGap(s.Mean[m]) {
					continue
				}
				if l.series[m] == 0 {
					out = append(out, p.empty(node, s.Kind.Metrics()[m].Metric, s.Name))
					l.series[m] = len(out)
				}
				series := &out[l.series[m]-1]
				blend(&series.Mean[at], &series.Peak[at], s.Mean[m], s.Peak[m], float32(s.Count)/l.counts[at])
			}
		}
	})
	return out
}

// wanted has the places of the plot's metrics in each kind.
func (p Plot) wanted() map[Kind][]int {
	places := map[Kind][]int{}
	for k := range Resource + 1 {
		for i, info := range k.Metrics() {
			if slices.Contains(p.Metrics, info.Metric) {
				places[k] = append(places[k], i)
			}
		}
	}
	return places
}

func (p Plot) empty(node string, m Metric, of string) Series {
	return Series{Node: node, Metric: m, Of: of, Mean: slices.Repeat(Values{gap}, int(p.Points)), Peak: slices.Repeat(Values{gap}, int(p.Points))}
}

// Graphs puts the series of all nodes together, side by side or added up.
func (p Plot) Graphs(series []Series, sum bool) *Graphs {
	series = slices.DeleteFunc(series, func(s Series) bool { return len(s.Mean) != int(p.Points) || len(s.Peak) != int(p.Points) })
	if sum {
		series = p.sum(series)
	}
	order := map[Metric]int{}
	for i, info := range All {
		order[info.Metric] = i
	}
	slices.SortFunc(series, func(a, b Series) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), order[a.Metric]-order[b.Metric], cmp.Compare(a.Of, b.Of))
	})
	return &Graphs{Start: time.Unix(p.Start, 0).UTC(), Step: int(p.Step), Points: int(p.Points), Series: append([]Series{}, series...)}
}

// sum adds the peaks too. They need not have been at the same moment, so their sum is an upper bound.
func (p Plot) sum(series []Series) (out []Series) {
	for _, s := range series {
		at := slices.IndexFunc(out, func(o Series) bool { return o.Metric == s.Metric && o.Of == s.Of })
		if at < 0 {
			at, out = len(out), append(out, p.empty("", s.Metric, s.Of))
		}
		ratio := s.Metric.Info().Unit == Ratio
		out[at].Mean.add(s.Mean, ratio)
		out[at].Peak.add(s.Peak, ratio)
	}
	return out
}

func (v Values) add(other Values, highest bool) {
	for i, x := range other {
		switch {
		case isGap(x):
		case isGap(v[i]):
			v[i] = x
		case highest:
			v[i] = max(v[i], x)
		default:
			v[i] += x
		}
	}
}
