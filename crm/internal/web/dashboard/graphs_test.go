package dashboard

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/browser"
)

// gauges answer with made-up figures. Each node has a disk, an interface and a resource for each of parts.
type gauges struct {
	backend.Figures
	nodes, parts []string
	short        string // the node whose memory was nearly full in the middle of the time, and that then was off
}

func (c *cluster) Figures() backend.Figures { return &c.gauges }

func (c *cluster) measure(short string, parts ...string) {
	c.gauges = gauges{parts: parts, short: short}
	for _, m := range c.Cluster().Members {
		c.gauges.nodes = append(c.gauges.nodes, m.Name)
	}
}

var sizes = map[metrics.Unit]float64{metrics.Cores: 4, metrics.Number: 4, metrics.Ratio: 1, metrics.Bytes: 8 << 30, metrics.BytesPerSecond: 1 << 20}

func (g gauges) value(node string, m metrics.Info, point, points int) float32 {
	share := 0.3 + 0.2*math.Sin(float64(point+len(m.Title))*0.7)
	switch {
	case node == g.short && point == points/2+1:
		share = math.NaN()
	case m.Metric == metrics.CPUs || m.Metric == metrics.MemorySize || m.Metric == metrics.DiskSize:
		share = 1
	case node == g.short && point == points/2 && m.Metric == metrics.Memory:
		share = 0.97
	}
	return float32(share * sizes[m.Unit])
}

func (g gauges) Series(_ context.Context, q metrics.Query) *metrics.Graphs {
	out := &metrics.Graphs{Points: max(q.Points, 60), Start: time.Now().Add(time.Second - q.Span)}
	out.Step = int(q.Span.Seconds()) / out.Points
	for _, node := range g.nodes {
		if len(q.Nodes) > 0 && !slices.Contains(q.Nodes, node) || q.Sum && node != g.nodes[0] {
			continue
		}
		for _, m := range metrics.All {
			names := g.parts
			if m.Kind == metrics.Node {
				names = []string{""}
			}
			if len(q.Metrics) > 0 && !slices.Contains(q.Metrics, m.Metric) || q.Resource != "" && m.Kind != metrics.Resource {
				continue
			}
			for _, of := range names {
				s := metrics.Series{Node: map[bool]string{false: node}[q.Sum], Metric: m.Metric, Of: of}
				for i := range out.Points {
					s.Mean = append(s.Mean, g.value(node, m, i, out.Points))
				}
				s.Peak = s.Mean
				out.Series = append(out.Series, s)
			}
		}
	}
	return out
}

func (g gauges) Latest(context.Context, []string) *metrics.Latest {
	out := &metrics.Latest{}
	for _, node := range g.nodes {
		out.Nodes = append(out.Nodes, metrics.Sample{Node: node, Values: metrics.Reading{metrics.CPU: 1, metrics.CPUs: 4, metrics.Memory: 4 << 30, metrics.MemorySize: 8 << 30}})
	}
	return out
}

// fence ends the boot of a node that is lost.
func (c *cluster) fence(node string) {
	receipt := fencing.Receipt{Action: fencing.Off, Target: node, Boot: 1, Class: fencing.Manual}
	if out, _ := c.Propose(c.t.Context(), state.Command{FenceConfirm: &state.FenceConfirm{Target: node, Boot: 1, Receipt: receipt}}); out.Refused != nil {
		c.t.Fatal(out.Refused)
	}
}

func TestTheWayFromAFailoverToTheNodeThatWasShortOfMemory(t *testing.T) {
	c := newCluster(t, 3)
	c.measure("n2")
	c.configure("shop.hcl", fencedShop, "")
	c.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: c.State().Index}})
	_, page := c.request(looker, "/", nil)
	says(t, page, "shop is down front was on n2", "CPU 25%", "Memory 50%", "peak 97%")
	if n := strings.Count(page, `class="notice bad`); n != 1 {
		t.Errorf("one incident has %d cards:\n%s", n, words(page))
	}
	c.fence("n2")
	for _, address := range []string{"/", "/ui/timeline", "/ui/resource?name=shop", "/ui/node?name=n2"} {
		_, page = c.request(looker, address, nil)
		says(t, page, "down for", "n2 was lost and fenced", "shop was down", "started back on", "Graphs before the failover")
		if n := strings.Count(words(page), "node n2 is lost"); n != 1 {
			t.Errorf("%s tells the loss %d times", address, n)
		}
	}
	_, page = c.request(looker, "/ui/graphs?span=day", nil)
	says(t, page, "n2 was short of memory: 97% in use", "The whole cluster", "Memory of each node", "Failover: shop")
	lacks(t, page, "n1 was short", "n3 was short")
}

func TestOneCardTellsWhatFollowsFromOneCause(t *testing.T) {
	blocked := func(resource, node string) notice {
		return notice{Code: health.Blocked, Tone: bad, Resource: resource, Node: node}
	}
	others := []notice{blocked("web", "n1"), blocked("db", "n1"), blocked("web", "n3"), blocked("web", "n2"), {Code: health.DiskSlow, Node: "n1"}}
	for cause, want := range map[finding.Code]string{health.NodeUnclean: "[1 0 0 1]", health.NoQuorum: "[0 4]"} {
		var effects []int
		for _, n := range gathered([]nodeCard{{Name: "n2", Unknown: true}}, append(others, notice{Code: cause, Tone: bad, Node: "n2"})) {
			effects = append(effects, len(n.Effects))
		}
		if fmt.Sprint(effects) != want {
			t.Errorf("%s: the cards have %v effects", cause, effects)
		}
	}
}

func TestNamesInGraphsStayText(t *testing.T) {
	const name = `</text></title></svg><img src=x>"'`
	c := newCluster(t, 2)
	c.measure("", name, "other")
	c.configure("shop.hcl", shop, "comment "+name)
	for address, want := range map[string][]string{
		"/ui/node?name=n1":       {name + " · Space", name + " · Traffic", "comment " + name},
		"/ui/resource?name=shop": {name + " on n1"},
		"/ui/graphs":             {"comment " + name},
	} {
		_, page := c.request(looker, address, nil)
		if strings.Contains(page, "<img") || strings.Contains(page, "hunter2") {
			t.Errorf("%s has markup or a parameter", address)
		}
		says(t, page, want...)
	}
}

func TestGraphsRefuseWhatTheyDoNotKnow(t *testing.T) {
	c := newCluster(t, 1)
	for query, want := range map[string]string{"span=decade": "is not a time span", "metric=luck": "there is no graph", "time=noon": "is not a time", "time=0001-02-03T04:05": "is not a time"} {
		status, page := c.request(looker, "/ui/graphs?"+query, nil)
		if says(t, page, want); status != http.StatusBadRequest {
			t.Errorf("%s: status %d", query, status)
		}
	}
	_, page := c.request(looker, "/ui/graphs", nil)
	says(t, page, "Nothing was measured")
}

func TestADatabaseSaysWhoTakesOver(t *testing.T) {
	st := &api.Status{Databases: []apitypes.Database{{Resource: "db", Instances: []apitypes.Instance{
		{Node: "n1", Role: apitypes.Primary, State: apitypes.InstanceRunning},
		{Node: "n2", Role: apitypes.Replica, State: apitypes.InstanceStreaming, Why: "n2 is not the synchronous replica"},
		{Node: "n3", Role: apitypes.SynchronousReplica, State: apitypes.InstanceStreaming, CanTakeOver: true, Lag: &apitypes.Lag{Bytes: 2048, Seconds: 0.5}},
	}}}}
	before := newFrame(st, nil, nil, extras{}, nil)
	says(t, string(before.List("databases")), "If n1 fails now, n3 (lag: 2 KiB, 0.5 s) takes over", "n2 replica streaming not known no : n2 is not the synchronous replica")
	says(t, string(newFrame(st, nil, []string{"n3"}, extras{}, nil).List("databases")), "No replica may take over from n1")
	says(t, string(newFrame(st, nil, []string{"n1"}, extras{}, nil).List("databases")), "but n1 has to be fenced first")
	for _, name := range []string{"n1", "n2", "n3"} {
		st.Cluster.Members = append(st.Cluster.Members, api.Member{Name: name, Voter: true, State: "up"})
	}
	says(t, string(newFrame(st, nil, []string{"n2"}, extras{}, nil).List("databases")), "but the other nodes may lose quorum without n1")
	st.Databases[0].Instances[2].Lag.Bytes = 0
	if after := newFrame(st, nil, nil, extras{}, nil); after.Tag == before.Tag || after.Facts != before.Facts {
		t.Error("a new lag must renew the overview, and no page that does not show it")
	}
}

func TestARemedyIsAButtonOnlyForWhoMayUseIt(t *testing.T) {
	c := newCluster(t, 2)
	c.broken["mailer"] = "no licence"
	c.configure("shop.hcl", shop, "")
	for who, may := range map[*api.Person]bool{&looker: false, &operator: true} {
		_, page := c.request(*who, "/ui/resource?name=mailer", nil)
		_, overview := c.request(*who, "/", nil)
		if says(t, page, "Clean up…"); strings.Contains(page, `class="button" href="/ui/plan`) != may || strings.Contains(overview, "may-not-operate") == may {
			t.Errorf("%s: %s", who.Name, page)
		}
	}
}

// BenchmarkGraphs measures the server's time for a page, without that of the nodes' disks.
func BenchmarkGraphs(b *testing.B) {
	c := newCluster(b, 100)
	var parts []string
	for i := range 8 {
		parts = append(parts, fmt.Sprint("part", i))
	}
	c.measure("n7", parts...)
	c.configure("shop.hcl", shop, "")
	for name, address := range map[string]string{"100 nodes": "/ui/graphs?metric=memory", "a year of one": "/ui/node?name=n7&span=year"} {
		b.Run(name, func(b *testing.B) {
			used, size := processorTime(), 0
			for b.Loop() {
				_, page := c.request(looker, address, nil)
				size = len(page)
			}
			b.ReportMetric(float64((processorTime()-used).Milliseconds())/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(size)/1000, "KB")
		})
		b.Run(name+" in a browser", func(b *testing.B) {
			server := httptest.NewTLSServer(c.as(looker))
			b.Cleanup(server.Close)
			tab := browser.Start(b).NewTab()
			var times []float64
			for b.Loop() {
				var ms float64
				tab.Open(server.URL + "/ui/assets/icon.svg")
				tab.Open(server.URL + address)
				tab.Await(`performance.getEntriesByName("first-contentful-paint").length`)
				tab.Eval(`Math.max(performance.getEntriesByType("navigation")[0].domContentLoadedEventEnd, performance.getEntriesByName("first-contentful-paint")[0].startTime)`, &ms)
				times = append(times, ms)
			}
			slices.Sort(times)
			b.ReportMetric(times[len(times)/2], "ms/view")
		})
	}
}

func TestScalesFitTheData(t *testing.T) {
	for _, x := range []struct {
		metric        metrics.Metric
		values, limit metrics.Values
		want          string // top, middle, and whether the capacity is drawn
	}{
		{metrics.CPU, metrics.Values{0.3}, metrics.Values{64}, "0.40, 0.20, false"},
		{metrics.Memory, metrics.Values{5 << 30}, metrics.Values{6 << 30}, "6.0 GiB, 3.0 GiB, true"},
		{metrics.ResourceLag, metrics.Values{0.003}, nil, "4 ms, 2 ms, false"},
		{metrics.ResourceConnections, metrics.Values{0}, nil, "4, 2, false"},
		{metrics.Sent, metrics.Values{1e5, 1e5, 1e5, 15e6}, nil, "16 MiB/s, 4.0 MiB/s, false"},
	} {
		p := &plot{limit: x.limit}
		p.add("", metrics.Series{Metric: x.metric, Mean: x.values, Peak: x.values})
		draw(p)
		if got := fmt.Sprintf("%s, %s, %t", p.Top, p.Half, p.Limit != ""); got != x.want {
			t.Errorf("%s: got %s, want %s", x.metric, got, x.want)
		}
	}
}

func TestTheTimeAxisFitsANewCluster(t *testing.T) {
	q := metrics.Query{Span: time.Hour, Until: time.Now()}
	for points, want := range map[int]time.Duration{0: time.Hour, 1: time.Minute, 18: 3 * time.Minute, 350: time.Hour} {
		values := append(slices.Repeat(metrics.Values{float32(math.NaN())}, 360-points), make(metrics.Values, points)...)
		m := newMeasured(&metrics.Graphs{Start: q.Until.Add(-q.Span), Step: 10, Points: 360, Series: []metrics.Series{{Mean: values}}})
		if got := m.fittedSpan(q); got != want {
			t.Errorf("%d measurements: got %v, want %v", points, got, want)
		}
	}
}

func TestTheOverviewListsADatabaseOnce(t *testing.T) {
	st := &api.Status{Databases: []apitypes.Database{{Resource: "orders"}}, Resources: []api.Resource{{ID: "orders", Disabled: true}, {ID: "web"}}}
	f := newFrame(st, nil, nil, extras{}, nil)
	says(t, string(f.List("databases")), "Disabled orders")
	says(t, string(f.List("resources")), "web")
	lacks(t, string(f.List("resources")), "orders")
}
