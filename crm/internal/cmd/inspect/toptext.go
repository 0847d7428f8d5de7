package inspect

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func (t top) text() string {
	var parts []string
	switch {
	case !t.query.Until.IsZero(): // the present is not asked for
	case t.query.Resource != "":
		parts = []string{t.table(metrics.Resource)}
	case len(t.query.Nodes) > 0:
		parts = []string{t.nodes(), t.table(metrics.Disk), t.table(metrics.Interface), t.table(metrics.Resource)}
	default:
		parts = []string{t.nodes(), t.table(metrics.Resource)}
	}
	parts = append(parts, t.graphs(), t.remarks())
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "\n")
}

func (t top) nodes() string {
	rows := [][]string{{"NODE", "CPU", "LOAD", "MEMORY", "PRESSURE C/M/IO", "DISK", "I/O", "NETWORK"}}
	row := func(name string, r metrics.Reading) {
		rate := func(a, b metrics.Metric) string { return metrics.BytesPerSecond.Format(r.Get(a) + r.Get(b)) }
		rows = append(rows, []string{
			name, share(r, metrics.CPU, metrics.CPUs, fmt.Sprintf("%.4g", r.Get(metrics.CPUs))), r.Text(metrics.Load1),
			share(r, metrics.Memory, metrics.MemorySize, r.Text(metrics.MemorySize)),
			r.Text(metrics.CPUPressure) + " " + r.Text(metrics.MemoryPressure) + " " + r.Text(metrics.IOPressure),
			r.Text(metrics.Fullest), rate(metrics.Read, metrics.Written), rate(metrics.Received, metrics.Sent),
		})
	}
	all := metrics.Reading{}
	for _, s := range t.Latest.Nodes {
		if s.Stale {
			row(s.Node+"*", s.Values)
			continue
		}
		row(s.Node, s.Values)
		for m, v := range s.Values {
			if m.Info().Unit == metrics.Ratio {
				all[m] = max(all[m], v)
			} else {
				all[m] += v
			}
		}
	}
	if len(t.Latest.Nodes) > 1 {
		row("(all)", all)
	}
	return tableOf(rows)
}

// share is "12% of 8".
func share(r metrics.Reading, used, size metrics.Metric, whole string) string {
	if math.IsNaN(r.Get(size)) {
		return "-"
	}
	return metrics.Ratio.Format(r.Get(used)/r.Get(size)) + " of " + whole
}

// topHeadings name the first metrics of each kind.
var topHeadings = map[metrics.Kind]string{
	metrics.Disk:      "DISK NODE USED SIZE FULL INODES READ WRITTEN BUSY",
	metrics.Interface: "INTERFACE NODE RECEIVED SENT ERRORS",
	metrics.Resource:  "RESOURCE NODE CORES MEMORY READ WRITTEN",
}

func (t top) table(k metrics.Kind) string {
	rows := [][]string{strings.Fields(topHeadings[k])}
	for _, s := range t.Latest.Nodes {
		readings := s.Of(k)
		for _, name := range mapkeys.Sorted(readings) {
			isPart := func(o metrics.Series) bool { return o.Of == name }
			if s.Stale && len(t.query.Nodes) == 0 || t.query.Resource != "" && !slices.ContainsFunc(t.Graphs.Series, isPart) {
				continue
			}
			row := []string{name, s.Node}
			for _, info := range k.Metrics()[:len(rows[0])-len(row)] {
				row = append(row, readings[name].Text(info.Metric))
			}
			rows = append(rows, row)
		}
	}
	return tableOf(rows)
}

func tableOf(rows [][]string) string {
	if len(rows) == 1 {
		return ""
	}
	return console.Table(rows)
}

// graphs has a line for each series. Those of all nodes stand together, so that one which differs is seen.
func (t top) graphs() string {
	g := t.Graphs
	step := time.Duration(g.Step) * time.Second
	layout := "15:04"
	if step*time.Duration(g.Points) > 25*time.Hour {
		layout = "01-02 15:04"
	}
	series := slices.DeleteFunc(slices.Clone(g.Series), func(s metrics.Series) bool {
		return slices.Contains([]metrics.Metric{metrics.CPUs, metrics.MemorySize, metrics.DiskSize}, s.Metric)
	})
	if len(series) == 0 {
		return "Nothing was measured in this period. Only resources with a systemd unit or a main process have metrics.\n"
	}
	slices.SortStableFunc(series, func(a, b metrics.Series) int {
		x, y := a.Metric.Info(), b.Metric.Info()
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(a.Of, b.Of), slices.Index(metrics.All, x)-slices.Index(metrics.All, y))
	})
	rows := [][]string{{"METRIC", "NODE", "SINCE " + g.Start.Format("2006-01-02 15:04"), "PEAK", "AT"}}
	for _, s := range series {
		peak, at := highest(s.Peak)
		name, when := strings.Replace(string(s.Metric), "resource-", "", 1), ""
		if s.Of != "" {
			name = s.Of + " " + strings.TrimPrefix(strings.TrimPrefix(name, "disk-"), "interface-")
		}
		if peak > 0 {
			when = g.Start.Add(time.Duration(at) * step).Format(layout)
		}
		rows = append(rows, []string{name, s.Node, bars(s.Peak, t.scale(s, peak)), s.Metric.Info().Unit.Format(peak), when})
	}
	return console.Table(rows)
}

func highest(values metrics.Values) (peak float64, at int) {
	for i, v := range values {
		if float64(v) > peak {
			peak, at = float64(v), i
		}
	}
	return peak, at
}

// scale is the value of a full bar: all that there is, or else the peak.
func (t top) scale(s metrics.Series, peak float64) float64 {
	if s.Metric.Info().Unit == metrics.Ratio {
		return 1
	}
	size := map[metrics.Metric]metrics.Metric{metrics.CPU: metrics.CPUs, metrics.Memory: metrics.MemorySize, metrics.DiskUsed: metrics.DiskSize}[s.Metric]
	for _, sample := range t.Latest.Nodes {
		if sample.Node == s.Node {
			return max(peak, sample.Of(size.Info().Kind)[s.Of][size])
		}
	}
	return peak
}

// bars draws values, with a dot for a gap.
func bars(values metrics.Values, full float64) string {
	levels, out := []rune("▁▂▃▄▅▆▇█"), []rune{}
	for _, v := range values {
		switch share := float64(v) / full; {
		case math.IsNaN(float64(v)):
			out = append(out, '·')
		case share > 0:
			out = append(out, levels[int(min(share*8, 7))])
		default:
			out = append(out, levels[0])
		}
	}
	return string(out)
}

func (t top) remarks() string {
	var b strings.Builder
	for _, s := range t.Latest.Nodes {
		if s.Stale {
			fmt.Fprintf(&b, "* %s was last measured at %s\n", s.Node, console.Stamp(s.At))
		}
	}
	for _, node := range mapkeys.Sorted(t.Graphs.Missing) {
		fmt.Fprintf(&b, "%s: %s\n", node, t.Graphs.Missing[node])
	}
	return plain.Text(b.String())
}
