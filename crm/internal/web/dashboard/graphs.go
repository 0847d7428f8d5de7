package dashboard

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
)

const (
	// fewNodes have all the main graphs side by side. More have one at a time.
	fewNodes = 8
	// A graph has at most so many steps, and fewer in a crowd.
	finePoints, coarsePoints = 360, 120
	// maxCurves is how many colours there are.
	maxCurves = 6
	// eventsMarked are the newest ones, among which the marks are looked for.
	eventsMarked = 5000
	marksListed  = 10
)

// span is a length that a time axis can have.
type span struct {
	Name   string
	length time.Duration
}

var spans = []span{{"10min", 10 * time.Minute}, {"hour", time.Hour}, {"day", 24 * time.Hour}, {"week", 7 * 24 * time.Hour}, {"month", 30 * 24 * time.Hour}, {"year", 365 * 24 * time.Hour}}

// period is the time that a page's graphs show, with the links to other ones.
type period struct {
	span
	Until          time.Time // zero is now
	Earlier, Later time.Time // ends of the neighbouring periods
	Spans          []span

	Page, Object, Metric string // of the links
}

func readPeriod(r *http.Request, page string) (p period, err error) {
	p = period{Spans: spans, Page: page, Object: r.FormValue("name"), Metric: r.FormValue("metric")}
	name, now := cmp.Or(r.FormValue("span"), "hour"), time.Now()
	at := slices.IndexFunc(spans, func(s span) bool { return s.Name == name })
	if at < 0 {
		return p, badRequest("%q is not a time span: use 10min, hour, day, week, month or year", name)
	}
	if p.Until, err = readTime(r); p.Until.After(now) {
		p.Until = time.Time{}
	}
	p.span = spans[at]
	end := cmp.Or(p.Until, now)
	p.Earlier, p.Later = end.Add(-p.length/2), end.Add(p.length/2)
	return p, err
}

// Link is the address of the same page for another span, or with "" for the same span until now.
func (p period) Link(span string) string {
	until := ""
	if span != "" && !p.Until.IsZero() {
		until = p.Until.UTC().Format(time.RFC3339)
	}
	return link(p.Page, "name", p.Object, "metric", p.Metric, "span", cmp.Or(span, p.Name), "time", until)
}

// moves reports whether the graphs change from one measurement to the next.
func (p period) moves() bool { return p.Until.IsZero() && p.length <= time.Hour }

// graphs are the part of a page that shows figures.
type graphs struct {
	Period    period
	Groups    []plotGroup
	Shortages []*shortage
	Marked    []eventRow
	Missing   map[string]string // by node, why figures are lacking
	Problem   string            // why there are none

	fitted time.Duration // the span of all graphs on the page, set by the first query
}

// Shortened reports whether the graphs cover less than the selected period.
func (g *graphs) Shortened() bool { return g.fitted < g.Period.length }

type plotGroup struct {
	Title string
	Plots []*plot
	Crowd bool // small ones of equal size
}

func (g *graphs) add(title string, plots []*plot) {
	if len(plots) > 0 {
		g.Groups = append(g.Groups, plotGroup{Title: title, Plots: plots})
	}
}

// mark is something that happened, on a time axis.
type mark struct {
	X          float64
	Tone       tone
	Text, Link string
}

// measure reads figures for the period. Their lack is told on the page, whose other parts do not need them.
func (d *Dashboard) measure(r *http.Request, g *graphs, q metrics.Query) *measured {
	q.Span, q.Until, q.Points = cmp.Or(g.fitted, g.Period.length), g.Period.Until, cmp.Or(q.Points, finePoints)
	var found *metrics.Graphs
	var err error
	if g.fitted == 0 {
		found, err = readFitted(r.Context(), d.client, &q)
		g.fitted = q.Span
	} else {
		found, err = d.client.Figures(r.Context(), q)
	}
	if err != nil {
		g.Problem, found = messageOf(err), &metrics.Graphs{}
	}
	g.Missing = found.Missing
	return newMeasured(found)
}

// happenings are the failovers, crashes and changes on an axis, the newest first.
func (d *Dashboard) happenings(r *http.Request, st *api.Status, axis chart.Axis) []eventRow {
	events, _ := d.client.History(r.Context(), api.HistoryQuery{Since: axis.From, Limit: eventsMarked}) // the timeline says why not
	failovers := timeline.Failovers(events, st.Resources)
	events = slices.DeleteFunc(events, func(e history.Event) bool {
		return e.Kind != history.Change && e.Kind != history.Fencing && e.Turn != history.Lost && e.Turn != history.Rebooted
	})
	rows := folded(events, failovers, true)
	return slices.DeleteFunc(rows, func(row eventRow) bool { return !axis.Has(row.At) })
}

// mark puts rows on the axis. Of those that would cover each other, the gravest is drawn.
func (m *measured) mark(rows []eventRow) {
	places := map[int]mark{}
	for _, row := range rows {
		x := m.drawnAxis().At(row.At)
		if other, taken := places[int(x/2)]; !taken || worse(other.Tone, row.Tone) != other.Tone {
			places[int(x/2)] = mark{x, row.Tone, row.Word + ": " + row.What, row.Link}
		}
	}
	for _, place := range slices.Sorted(maps.Keys(places)) {
		m.marks = append(m.marks, places[place])
	}
}

// graphsPage has the cluster's sum, and the nodes side by side.
func (d *Dashboard) graphsPage(r *http.Request, now *frame) (*page, error) {
	p, err := readPeriod(r, "graphs")
	if err != nil {
		return nil, err
	}
	nodes, panels, points := now.Status.Nodes, mainPanels, finePoints
	chosen := slices.IndexFunc(nodePanels, func(each panel) bool { return each.Name == p.Metric })
	crowd := len(nodes) > fewNodes
	if chosen < 0 && p.Metric != "" {
		return nil, badRequest("there is no graph %q", p.Metric)
	}
	if chosen >= 0 || crowd {
		panels = nodePanels[max(chosen, 0):][:1]
	}
	if crowd {
		points = coarsePoints
	}
	g := &graphs{Period: p}
	sum := d.measure(r, g, metrics.Query{Sum: true, Points: points, Metrics: metricsOf(mainPanels...)})
	wanted := metricsOf(append([]panel{memoryPanel, fullestPanel}, panels...)...) // for the shortages
	each := d.measure(r, g, metrics.Query{Points: points, Metrics: slices.Compact(slices.Sorted(slices.Values(wanted)))})
	happened := d.happenings(r, now.Status, each.axis)
	sum.mark(happened)
	each.mark(happened)
	g.add("The whole cluster", sum.plots(mainPanels, "", ""))
	if len(now.Status.Databases)+len(now.Status.VirtualServers) > 0 {
		services := d.measure(r, g, metrics.Query{Points: points, Metrics: serviceMetrics})
		services.mark(happened)
		g.add("Services", services.compared(instanceLabel, serviceMetrics...))
	}
	for _, one := range panels {
		if plots := each.sideBySide(one, nodes, p); slices.ContainsFunc(plots, func(p *plot) bool { return len(p.Curves) > 0 }) {
			g.Groups = append(g.Groups, plotGroup{one.Title + " of each node", plots, crowd})
		}
	}
	for _, n := range nodes {
		g.noteShortages(each, n.Name, happened)
	}
	g.Marked = gravest(happened, marksListed)
	data := struct {
		*graphs
		Panels []panel
		Crowd  bool
	}{g, nodePanels, crowd}
	return &page{Title: "Graphs", Section: "graphs", Template: "graphs-page", Data: data, Measured: p.moves()}, nil
}

// gravest shortens rows, and drops the older changes first.
func gravest(rows []eventRow, most int) []eventRow {
	for i := len(rows) - 1; i >= 0 && len(rows) > most; i-- {
		if rows[i].Tone == busy {
			rows = slices.Delete(rows, i, i+1)
		}
	}
	return rows[:min(len(rows), most)]
}

// soonAfter is how long after a shortage a failover is named beside it.
const soonAfter = 15 * time.Minute

func (g *graphs) noteShortages(m *measured, node string, happened []eventRow) {
	for _, name := range slices.Sorted(maps.Keys(scarce)) {
		s := m.shortage(name, node)
		if s == nil {
			continue
		}
		for _, row := range happened {
			if after := row.At.Sub(s.At); row.Steps != nil && row.Tone == bad && after >= 0 && after < soonAfter {
				s.Failover = row.At
			}
		}
		g.Shortages = append(g.Shortages, s)
	}
}

func (m *measured) sideBySide(one panel, nodes []api.Node, p period) (out []*plot) {
	for _, n := range nodes {
		plot := m.plot(one, n.Name, "")
		p.Page, p.Object, p.Metric = "node", n.Name, ""
		plot.Title, plot.Link, plot.Short = n.Name, p.Link(p.Name), m.shortage(one.Name, n.Name)
		if len(nodes) > fewNodes { // the sum above has them all
			plot.Ticks, plot.Marks = nil, slices.DeleteFunc(slices.Clone(plot.Marks), func(k mark) bool { return k.Tone == busy })
		}
		out = append(out, plot)
	}
	return draw(out...)
}

// nodeGraphs are those of a node, of its resources, and of each disk and interface.
func (d *Dashboard) nodeGraphs(r *http.Request, st *api.Status, p period, node string) *graphs {
	g := &graphs{Period: p}
	used := []metrics.Metric{metrics.ResourceCPU, metrics.ResourceMemory}
	m := d.measure(r, g, metrics.Query{Nodes: []string{node}, Metrics: append(metricsOf(slices.Concat(nodePanels, diskPanels, interfacePanels)...), used...)})
	happened := d.happenings(r, st, m.axis)
	m.mark(happened)
	g.noteShortages(m, node, happened)
	g.add("The machine", m.plots(nodePanels, node, ""))
	g.add("Its resources", m.compared(func(s metrics.Series) string { return s.Of }, used...))
	g.add("Disks", m.parts(diskPanels, node, metrics.Disk))
	g.add("Interfaces", m.parts(interfacePanels, node, metrics.Interface))
	return g
}

// resourceGraphs have a curve for each node that ran the resource, or for each member there.
func (d *Dashboard) resourceGraphs(r *http.Request, st *api.Status, p period, name string) *graphs {
	g := &graphs{Period: p}
	m := d.measure(r, g, metrics.Query{Resource: name})
	m.mark(d.happenings(r, st, m.axis))
	g.add("Service", m.compared(instanceLabel, serviceMetrics...))
	several := slices.ContainsFunc(m.Series, func(s metrics.Series) bool { return s.Of != m.Series[0].Of })
	g.add("Resource usage", m.compared(func(s metrics.Series) string {
		if several {
			return instanceLabel(s)
		}
		return s.Node
	}, metrics.ResourceCPU, metrics.ResourceMemory, metrics.ResourceRead, metrics.ResourceWritten))
	return g
}

func instanceLabel(s metrics.Series) string { return s.Of + " on " + s.Node }

// parts are the graphs of each disk or interface.
func (m *measured) parts(panels []panel, node string, kind metrics.Kind) (out []*plot) {
	names := map[string]bool{}
	for _, s := range m.Series {
		if s.Metric.Info().Kind == kind {
			names[s.Of] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		out = append(out, m.plots(panels, node, name)...)
	}
	return out
}

// compared has a graph for each metric, with the series that reach highest.
func (m *measured) compared(label func(metrics.Series) string, names ...metrics.Metric) (out []*plot) {
	peak := func(s metrics.Series) float64 { v, _ := chart.Highest(s.Peak); return v }
	for _, metric := range names {
		all := slices.DeleteFunc(slices.Clone(m.Series), func(s metrics.Series) bool { return s.Metric != metric })
		p := m.emptyPlot(metric.Info().Title)
		if len(all) > maxCurves {
			slices.SortStableFunc(all, func(a, b metrics.Series) int { return cmp.Compare(peak(b), peak(a)) })
			all, p.Title = all[:maxCurves], p.Title+", the highest six"
		}
		slices.SortFunc(all, func(a, b metrics.Series) int { return cmp.Compare(label(a), label(b)) })
		for _, s := range all {
			p.add(label(s), s)
		}
		if len(p.Curves) > 0 {
			out = append(out, draw(p)...)
		}
	}
	return out
}
