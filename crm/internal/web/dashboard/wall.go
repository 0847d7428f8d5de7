package dashboard

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const (
	// largeCards is how many nodes get a card with graphs and with what they run. The style sheet has the same number.
	largeCards = 12
	// maxTenants are named on a card.
	maxTenants = 14
	// recently is the time that a card's graphs show.
	recently = 10 * time.Minute
)

// extras are what the overview shows beside the status. They change without an entry in the log.
type extras struct {
	latest []metrics.Sample
	recent *measured // nil in a large cluster
	locks  []apitypes.Lock
}

// readExtras reads as the role look, since all viewers share the result. What can not be read is left out.
func readExtras(ctx context.Context, client *api.Client, st *api.Status) (x extras) {
	ctx = api.WithPerson(ctx, api.Person{Name: "dashboard", Roles: []string{"look"}})
	if st.Store != nil {
		x.locks, _ = client.Locks(ctx)
	}
	if latest, err := client.LatestFigures(ctx); err == nil {
		x.latest = latest.Nodes
	}
	if len(st.Nodes) <= largeCards {
		if recent, err := readFitted(ctx, client, &metrics.Query{Span: recently, Metrics: metricsOf(cpuPanel, memoryPanel, fullestPanel)}); err == nil {
			x.recent = newMeasured(recent)
		}
	}
	return x
}

// wallCard is a node on the overview.
type wallCard struct {
	nodeCard
	Dials   []dial
	Traffic string
	Tenants []tenant
	More    int // tenants that are not named
}

// dial is how much of something a node uses.
type dial struct {
	Label, Share, Amount string
	Percent              int
	Tight                bool
	Peak                 string // of the last minutes, if that was tight
	Width                int
	Line, Area           string
	Top                  string // of the graph's scale
}

// tenant is a resource, a running job or a lock on its node.
type tenant struct {
	Tone             tone
	Name, Link, Note string
	Leads            bool // it is promoted
}

func wallCards(st *api.Status, nodes []nodeCard, rows []resourceRow, x extras) []wallCard {
	var on map[string][]tenant
	if len(nodes) <= largeCards {
		on = tenantsOf(st, nodes, rows, x.locks)
	}
	out := make([]wallCard, len(nodes))
	for i, n := range nodes {
		c := wallCard{nodeCard: n, Tenants: on[n.Name], More: max(len(on[n.Name])-maxTenants, 0)}
		c.Tenants = c.Tenants[:len(c.Tenants)-c.More]
		if at := slices.IndexFunc(x.latest, func(s metrics.Sample) bool { return s.Node == n.Name }); at >= 0 {
			c.addLoad(x.latest[at], x.recent)
		}
		out[i] = c
	}
	return out
}

// addLoad shows no present value of a node that does not answer. Its last minutes stay.
func (c *wallCard) addLoad(s metrics.Sample, recent *measured) {
	now := s.Values
	if s.Stale || c.Unknown {
		now = nil
	}
	for _, d := range []struct {
		label string
		panel panel
	}{{"CPU", cpuPanel}, {"Memory", memoryPanel}, {"Disk", fullestPanel}} {
		used, size := d.panel.lines[0].metric, d.panel.limit
		share, amount := now.Get(used), "fullest disk"
		if size != "" {
			share, amount = share/now.Get(size), "of "+sizeText(size.Info().Unit, s.Values.Get(size))
		}
		one := dial{Label: d.label, Share: metrics.Ratio.Format(share), Amount: amount, Tight: share >= tight}
		if !math.IsNaN(share) {
			one.Percent = int(100 * min(share, 1))
		}
		if recent != nil {
			series := recent.series[seriesKey{c.Name, used, ""}]
			mean, peak, top := recent.shares(series.Mean, c.Name, size), recent.shares(series.Peak, c.Name, size), 1.0
			if highest, at := chart.Highest(peak); at >= 0 {
				top = min(chart.Top(max(1.25*highest, minTop[metrics.Ratio]), false), 1) // with room for the label
			}
			one.Width, one.Top, one.Line, one.Area = 2*recent.Points, metrics.Ratio.Format(top), chart.Line(mean, top), chart.Area(peak, top)
			if short := recent.shortage(d.panel.Name, c.Name); short != nil && !one.Tight {
				one.Peak = short.Share
			}
		}
		c.Dials = append(c.Dials, one)
	}
	if now != nil && recent != nil {
		c.Traffic = "load " + now.Text(metrics.Load1) + " · in " + now.Text(metrics.Received) + " · out " + now.Text(metrics.Sent)
	}
}

// tenantsOf lists for each node its resources, and then its jobs and locks.
func tenantsOf(st *api.Status, nodes []nodeCard, rows []resourceRow, locks []apitypes.Lock) map[string][]tenant {
	on, roles, unknown, byPrimitive := map[string][]tenant{}, rolesOf(st), map[string]bool{}, map[string]resourceRow{}
	for _, n := range nodes {
		unknown[n.Name] = n.Unknown
	}
	for _, row := range rows {
		byPrimitive[row.primitive] = row
	}
	add := func(node string, t tenant) {
		if unknown[node] {
			t.Tone = bad
		}
		on[node] = append(on[node], t)
	}
	var walk func([]api.Resource)
	walk = func(list []api.Resource) {
		for _, r := range list {
			if walk(r.Children); len(r.Children) > 0 {
				continue
			}
			for _, p := range r.Instances {
				word, role := placeWord(p, false), roles[instance{state.BaseName(p.Resource), p.Node}]
				t := tenant{Tone: good, Name: r.ID, Link: link("resource", "name", byPrimitive[r.ID].ID), Note: cmp.Or(role, r.Address, word), Leads: promotedOn(r.Instances, p.Node)}
				if p.Failed {
					t.Tone, t.Note = bad, word
				} else if p.Pending != "" && word != "" && word != "promoted" {
					t.Tone, t.Note = busy, word
				} else if strings.HasPrefix(r.Agent, "stonith:") {
					t.Note = "fence device"
				}
				add(p.Node, t)
			}
		}
	}
	walk(st.Resources)
	for node, list := range on {
		if len(list) > maxTenants {
			slices.SortStableFunc(on[node], func(a, b tenant) int { return b.weight() - a.weight() })
		}
	}
	for _, j := range st.Jobs {
		for _, node := range slices.Compact(slices.Sorted(slices.Values(j.Running))) {
			add(node, tenant{Tone: busy, Name: j.Name, Link: link("jobs", "name", j.Name), Note: "job, running"})
		}
	}
	for _, l := range locks {
		if len(l.Queue) > 0 {
			add(l.Queue[0].Node, tenant{Tone: idle, Name: l.Name, Link: link("store"), Note: "lock, held by " + l.Queue[0].Who})
		}
	}
	return on
}

// weight decides what a full card names.
func (t tenant) weight() int { return 4*truth(t.Tone != good) + 2*truth(t.Leads) + truth(t.Note != "") }
