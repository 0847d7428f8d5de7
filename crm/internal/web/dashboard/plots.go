package dashboard

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// panel says what one graph shows.
type panel struct {
	Name, Title string
	lines       []panelLine
	limit       metrics.Metric // what there is of it, if that is measured
}

type panelLine struct {
	metric metrics.Metric
	label  string
}

var (
	cpuPanel      = panel{"cpu", "CPU", []panelLine{{metrics.CPU, "in use"}}, metrics.CPUs}
	memoryPanel   = panel{"memory", "Memory", []panelLine{{metrics.Memory, "in use"}}, metrics.MemorySize}
	ioPanel       = panel{"io", "Disk traffic", []panelLine{{metrics.Written, "written"}, {metrics.Read, "read"}}, ""}
	networkPanel  = panel{"network", "Network", []panelLine{{metrics.Received, "received"}, {metrics.Sent, "sent"}}, ""}
	loadPanel     = panel{"load", "Load", []panelLine{{metrics.Load1, "average"}}, ""}
	pressurePanel = panel{"pressure", "Time spent waiting", []panelLine{{metrics.CPUPressure, "CPU"}, {metrics.MemoryPressure, "memory"}, {metrics.IOPressure, "disks"}}, ""}
	fullestPanel  = panel{"space", "Fullest disk", []panelLine{{metrics.Fullest, "in use"}}, ""}
	swapPanel     = panel{"swap", "Swap", []panelLine{{metrics.Swap, "in use"}}, ""}

	// mainPanels are those of a sum, and of a few nodes side by side.
	mainPanels = []panel{cpuPanel, memoryPanel, ioPanel, networkPanel}
	nodePanels = []panel{cpuPanel, memoryPanel, ioPanel, networkPanel, loadPanel, pressurePanel, fullestPanel, swapPanel}

	diskPanels = []panel{
		{"", "Space", []panelLine{{metrics.DiskUsed, "in use"}}, metrics.DiskSize},
		{"", "Traffic", []panelLine{{metrics.DiskWritten, "written"}, {metrics.DiskRead, "read"}}, ""},
		{"", "Busy", []panelLine{{metrics.DiskBusy, "busy"}}, ""},
	}
	interfacePanels = []panel{{"", "Traffic", []panelLine{{metrics.InterfaceReceived, "received"}, {metrics.InterfaceSent, "sent"}}, ""}}
)

// serviceMetrics exist only for replicated databases and virtual servers.
var serviceMetrics = []metrics.Metric{metrics.ResourceLag, metrics.ResourceLagBytes, metrics.ResourceConnections}

func metricsOf(panels ...panel) (out []metrics.Metric) {
	for _, p := range panels {
		for _, l := range p.lines {
			out = append(out, l.metric)
		}
		if p.limit != "" {
			out = append(out, p.limit)
		}
	}
	return out
}

// measured are series on one time axis, with what has happened on it.
type measured struct {
	*metrics.Graphs
	axis   chart.Axis
	ticks  []chart.Tick
	marks  []mark
	series map[seriesKey]metrics.Series
}

type seriesKey struct {
	node   string
	metric metrics.Metric
	of     string
}

func newMeasured(g *metrics.Graphs) *measured {
	m := &measured{Graphs: g, series: make(map[seriesKey]metrics.Series, len(g.Series))}
	m.axis = chart.Axis{From: g.Start, To: m.timeOf(g.Points)}
	m.ticks = m.drawnAxis().Ticks(5)
	for _, s := range g.Series {
		m.series[seriesKey{s.Node, s.Metric, s.Of}] = s
	}
	return m
}

// drawnAxis positions ticks and marks. A value is measured at the start of its interval but drawn in the middle,
// so without this shift a node's last value would appear after its failure.
func (m *measured) drawnAxis() chart.Axis {
	return chart.Axis{From: m.axis.From.Add(-metrics.Interval / 2), To: m.axis.To.Add(-metrics.Interval / 2)}
}

// fittedSpan is the span of a query without the empty time before the first measurement, as in a new cluster.
// A short gap is not worth a second query.
func (m *measured) fittedSpan(q metrics.Query) time.Duration {
	first := m.Points
	for _, s := range m.Series {
		if at := slices.IndexFunc(s.Mean, func(v float32) bool { return !chart.IsGap(v) }); at >= 0 {
			first = min(first, at)
		}
	}
	if first == m.Points || first <= m.Points/10 {
		return q.Span
	}
	return max(cmp.Or(q.Until, time.Now()).Sub(m.timeOf(first)).Truncate(time.Second), metrics.Shortest)
}

// readFitted runs a query, and shortens its span until the data fills it. A shorter span has finer steps.
func readFitted(ctx context.Context, client *api.Client, q *metrics.Query) (*metrics.Graphs, error) {
	for {
		found, err := client.Figures(ctx, *q)
		if err != nil {
			return nil, err
		}
		span := newMeasured(found).fittedSpan(*q)
		if span >= q.Span {
			return found, nil
		}
		q.Span = span
	}
}

func (m *measured) timeOf(point int) time.Time {
	return m.Start.Add(time.Duration(point*m.Step) * time.Second)
}

// plot is one graph.
type plot struct {
	Title, Link string
	Of          string // the disk or interface
	Width       int
	Top, Half   string // of the scale
	SquareRoot  bool   // the scale is not linear
	Limit       string // the path of what there is
	Size        string // the same in words
	Curves      []curve
	Ticks       []chart.Tick
	Marks       []mark
	Short       *shortage

	unit    metrics.Unit
	limit   metrics.Values
	highest float64
}

// curve is a series in a plot. Its line is the mean of each step, and its area reaches up to the peak.
type curve struct {
	Label, Last, Peak string
	Line, Area        string

	series metrics.Series
}

// plot collects the series of a panel. It has no curve if nothing of it was measured. draw completes it.
func (m *measured) plot(p panel, node, of string) *plot {
	out := m.emptyPlot(p.Title)
	out.Of, out.limit = of, m.series[seriesKey{node, p.limit, of}].Peak
	for _, l := range p.lines {
		out.add(l.label, m.series[seriesKey{node, l.metric, of}])
	}
	return out
}

func (m *measured) emptyPlot(title string) *plot {
	return &plot{Title: title, Width: 2 * m.Points, Ticks: m.ticks, Marks: m.marks}
}

func (p *plot) add(label string, s metrics.Series) {
	if peak, at := chart.Highest(s.Peak); at >= 0 {
		p.unit, p.highest = s.Metric.Info().Unit, max(p.highest, peak)
		p.Curves = append(p.Curves, curve{Label: label, Last: p.unit.Format(chart.Last(s.Mean)), Peak: p.unit.Format(peak), series: s})
	}
}

// minTop is the smallest scale whose labels a unit can still print.
var minTop = map[metrics.Unit]float64{metrics.Number: 0.04, metrics.Cores: 0.04, metrics.Ratio: 0.04, metrics.Count: 4}

// top is the upper end of a plot's own scale: a round number above the data, or the capacity if that is lower.
func (p *plot) top() float64 {
	top := chart.Top(max(p.highest, minTop[p.unit]), p.unit == metrics.Bytes || p.unit == metrics.BytesPerSecond)
	if size, _ := chart.Highest(p.limit); size > 0 {
		return min(top, max(size, p.highest))
	}
	return top
}

// draw gives plots one scale, so that they can be compared.
func draw(plots ...*plot) []*plot {
	top := math.SmallestNonzeroFloat64
	var all []float32
	for _, p := range plots {
		for _, c := range p.Curves {
			top, all = max(top, p.top()), append(all, c.series.Mean...)
		}
	}
	spiky := chart.Spiky(all, top)
	for _, p := range plots {
		// The labels of other units would be rounded too much, and a share of a capacity must look like one.
		p.SquareRoot = spiky && p.limit == nil && slices.Contains([]metrics.Unit{metrics.Bytes, metrics.BytesPerSecond, metrics.Seconds}, p.unit)
		p.drawUpTo(top)
	}
	return plots
}

func (p *plot) drawUpTo(top float64) {
	middle := top / 2
	if p.SquareRoot {
		middle = top / 4
	}
	p.Top, p.Half = strings.TrimSuffix(p.unit.Format(top), ".00"), strings.TrimSuffix(p.unit.Format(middle), ".00")
	if size, _ := chart.Highest(p.limit); size <= top {
		p.Limit = chart.Line(p.limit, top)
	}
	if size := chart.Last(p.limit); size > 0 {
		p.Size = sizeText(p.unit, size)
	}
	for i := range p.Curves {
		c := &p.Curves[i]
		mean, peak := c.series.Mean, c.series.Peak
		if p.SquareRoot {
			mean, peak = chart.SquareRoot(mean, top), chart.SquareRoot(peak, top)
		}
		c.Line, c.Area = chart.Line(mean, top), chart.Area(peak, top)
	}
}

// sizeText is "8.0 GiB" or "4 cores".
func sizeText(u metrics.Unit, size float64) string {
	if u == metrics.Cores && size == math.Trunc(size) {
		return plain.Count(int(size), "core")
	}
	return u.Format(size)
}

// plots draws those panels of which something was measured, each on its own scale.
func (m *measured) plots(panels []panel, node, of string) (out []*plot) {
	for _, each := range panels {
		if p := m.plot(each, node, of); len(p.Curves) > 0 {
			p.Short = m.shortage(each.Name, node)
			out = append(out, draw(p)...)
		}
	}
	return out
}

// tight is the share in use from which a page points a node out.
const tight = 0.9

// shortage is the moment at which a node had least left of something.
type shortage struct {
	Node, Of, Share string
	At              time.Time
	Failover        time.Time // one that has followed soon, or zero
}

// scarce is what a node can run out of, by the name of its panel. Processors are left out: a step's peak
// reaches their number on any machine that works.
var scarce = map[string]struct {
	word       string
	used, size metrics.Metric
}{"memory": {"memory", metrics.Memory, metrics.MemorySize}, "space": {"disk space", metrics.Fullest, ""}}

// shortage is nil if the node always had enough. A sum has none, since its peaks may be of different moments.
func (m *measured) shortage(panel, node string) *shortage {
	what, can := scarce[panel]
	if !can || node == "" {
		return nil
	}
	share, at := chart.Highest(m.shares(m.series[seriesKey{node, what.used, ""}].Peak, node, what.size))
	if at < 0 || share < tight {
		return nil
	}
	return &shortage{Node: node, Of: what.word, Share: metrics.Ratio.Format(share), At: m.timeOf(at)}
}

// shares divides values by a node's size. Without a size they are shares already.
func (m *measured) shares(values metrics.Values, node string, size metrics.Metric) metrics.Values {
	if size == "" {
		return values
	}
	sizes := m.series[seriesKey{node, size, ""}].Peak
	out := make(metrics.Values, min(len(values), len(sizes)))
	for i := range out {
		if out[i] = float32(math.NaN()); sizes[i] > 0 {
			out[i] = values[i] / sizes[i]
		}
	}
	return out
}
