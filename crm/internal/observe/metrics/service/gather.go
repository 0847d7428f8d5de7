package service

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// Series answers a query for any members.
func (g *Gauge) Series(ctx context.Context, q metrics.Query) *metrics.Graphs {
	var parts []string
	if q.Resource != "" {
		parts = g.cluster.Parts(q.Resource)
	}
	plot, missing := q.Plot(time.Now(), parts), map[string]string{}
	var series []metrics.Series
	for node, a := range g.gather(ctx, q.Nodes, &plot) {
		for _, p := range a.Series {
			series = append(series, p.series(node))
		}
		if a.Error != "" && a.Newest != 0 {
			missing[node] = a.Error + ", and other nodes have only its last hour of metrics"
		} else if a.Error != "" {
			missing[node] = a.Error
		}
	}
	graphs := plot.Graphs(series, q.Sum)
	graphs.Missing = missing
	return graphs
}

// latestCache saves asking all members again before they have measured again.
type latestCache struct {
	sync.Mutex
	latest *metrics.Latest
	until  time.Time
}

// Latest is the newest sample of some members, or of all. The caller must not change it.
func (g *Gauge) Latest(ctx context.Context, nodes []string) *metrics.Latest {
	if len(nodes) > 0 {
		return g.latest(ctx, nodes)
	}
	g.all.Lock()
	defer g.all.Unlock()
	if now := time.Now(); !now.Before(g.all.until) {
		measured := now.Add(-time.Second) // all have measured a second after the interval's beginning
		g.all.latest = g.latest(context.WithoutCancel(ctx), nil)
		g.all.until = now.Add(measured.Truncate(metrics.Interval).Add(metrics.Interval).Sub(measured))
	}
	return g.all.latest
}

func (g *Gauge) latest(ctx context.Context, nodes []string) *metrics.Latest {
	out := &metrics.Latest{Nodes: []metrics.Sample{}, Missing: map[string]string{}}
	for node, a := range g.gather(ctx, nodes, nil) {
		if a.Sample != nil {
			a.Sample.Node, a.Sample.Stale = node, a.Error != "" || time.Since(a.Sample.At) > 6*metrics.Interval
			out.Nodes = append(out.Nodes, *a.Sample)
		} else if out.Missing[node] = a.Error; a.Error == "" {
			out.Missing[node] = "it has not collected metrics yet"
		}
	}
	slices.SortFunc(out.Nodes, func(a, b metrics.Sample) int { return strings.Compare(a.Node, b.Node) })
	return out
}

// gather has an answer for each of the nodes, or for all members. One with an error may come from a copy.
func (g *Gauge) gather(ctx context.Context, nodes []string, plot *metrics.Plot) map[string]answer {
	members := g.cluster.Members()
	asked := slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return len(nodes) > 0 && !slices.Contains(nodes, m.Name) })
	out := map[string]answer{}
	for _, node := range nodes {
		out[node] = answer{Error: "it is not a member"}
	}
	for i, a := range parallel.Map(asked, func(m Member) answer { return g.about(ctx, m, members, question{m.Name, plot}) }) {
		out[asked[i].Name] = a
	}
	return out
}

func (g *Gauge) about(ctx context.Context, m Member, members []Member, q question) answer {
	best := answer{Error: "it is not up"}
	if m.Older {
		return answer{Error: "its version does not collect metrics"}
	} else if m.Up {
		if best = g.ask(ctx, m.Name, q); best.Error == "" {
			return best
		}
	}
	// Members may have come up between it and its keepers since.
	for _, copied := range parallel.Map(after(members, m.Name, 2*keepers), func(keeper string) answer { return g.ask(ctx, keeper, q) }) {
		if copied.Newest > best.Newest || copied.Newest == best.Newest && copied.Frames > best.Frames {
			copied.Error = best.Error
			best = copied
		}
	}
	return best
}
