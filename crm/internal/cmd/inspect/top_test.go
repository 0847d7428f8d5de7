package inspect

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/golden"
)

// oddName would clear a terminal, and end a label and a line of Prometheus.
const oddName = "/a\x1b[2J\"} 1\n\\b"

// lastNight has a node that ran out of memory and is lost.
func lastNight() top {
	at, gap := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC), float32(math.NaN())
	sample := func(node string, memory float64) metrics.Sample {
		return metrics.Sample{
			Node: node, At: at,
			Values: metrics.Reading{
				metrics.CPU: 1, metrics.CPUs: 8, metrics.Load1: 1.25, metrics.Memory: memory, metrics.MemorySize: 16 << 30, metrics.CPUPressure: 0.01,
				metrics.MemoryPressure: 0, metrics.IOPressure: 0.02, metrics.Fullest: 0.5, metrics.Read: 1 << 20, metrics.Written: 1 << 19, metrics.Received: 1000, metrics.Sent: 3000,
			},
			Disks:      map[string]metrics.Reading{oddName: {metrics.DiskUsed: 1 << 30, metrics.DiskFull: 0.5}},
			Interfaces: map[string]metrics.Reading{"e\a": {metrics.InterfaceSent: 1}, "e\b": {metrics.InterfaceSent: 2}},
			Resources:  map[string]metrics.Reading{"db": {metrics.ResourceCPU: 0.75, metrics.ResourceMemory: memory / 2}},
		}
	}
	lost := sample("n2", 16<<30)
	lost.Stale = true
	return top{
		Latest: &metrics.Latest{Nodes: []metrics.Sample{sample("n1", 4<<30), lost}},
		Graphs: &metrics.Graphs{Start: at.Add(-40 * time.Minute), Step: 900, Points: 4, Missing: map[string]string{"n3": "its version does not collect metrics"}, Series: []metrics.Series{
			{Node: "n1", Metric: metrics.Memory, Peak: metrics.Values{4 << 30, 4 << 30, 5 << 30, 4 << 30}},
			{Node: "n1", Metric: metrics.DiskRead, Of: oddName, Peak: metrics.Values{0, 0, 0, 0}},
			{Node: "n2", Metric: metrics.Memory, Peak: metrics.Values{4 << 30, 9 << 30, 16 << 30, gap}},
		}},
	}
}

func TestTopAndMetricsShowNamesAsText(t *testing.T) {
	all, one := lastNight(), lastNight()
	one.query.Nodes, one.Latest.Nodes, one.Graphs.Series, one.Graphs.Missing = []string{"n1"}, one.Latest.Nodes[:1], one.Graphs.Series[:2], nil
	st := &apitypes.Status{Databases: []apitypes.Database{{Resource: "db", Instances: []apitypes.Instance{
		{Node: "n1", Role: apitypes.Primary, State: apitypes.InstanceRunning},
		{Node: "n3", Role: apitypes.SynchronousReplica, State: apitypes.InstanceStreaming, CanTakeOver: true, Lag: &apitypes.Lag{Bytes: 4096, Seconds: 0.5}},
	}}}}
	text := all.text() + "\n" + one.text() + "\n"
	for line := range strings.Lines(string(apitypes.FigureMetrics(all.Latest.Nodes)) + string(st.Metrics())) {
		if strings.Contains(line, `node="n`) {
			text += line
		}
	}
	golden.File(t, "testdata/top.txt", text)
}
