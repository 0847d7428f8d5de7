package dashboard

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// choice is something that can be imagined to fail.
type choice struct {
	Event   string // as for "crm plan --if"
	Label   string
	Checked bool
}

type choices struct {
	Legend string
	List   []choice
}

func (d *Dashboard) whatIfPage(r *http.Request, now *frame) (*page, error) {
	events := r.Form["if"]
	data := struct {
		Groups  []choices
		Plan    *planView
		Refused string
		Command string
	}{Groups: choicesOf(now.Status, events)}
	if len(events) > 0 {
		words := []string{"crm", "plan"}
		for _, e := range events {
			words = append(words, "--if", e)
		}
		data.Command = program.Line(words)
		plan, err := d.client.Plan(r.Context(), api.Candidate{Unchanged: true, If: events})
		if data.Refused = messageOf(err); err == nil {
			data.Plan = viewPlan(plan, now.Status)
		}
	}
	return &page{Title: "What if", Section: "what-if", Template: "what-if", Data: data, Live: true}, nil
}

func choicesOf(st *api.Status, checked []string) []choices {
	nodes, networks, links, resources := choices{Legend: "Nodes that fail"}, choices{Legend: "Networks that fail"}, choices{Legend: "Single links that fail"}, choices{Legend: "Resources that crash"}
	add := func(to *choices, event, label string) {
		to.List = append(to.List, choice{event, label, slices.Contains(checked, event)})
	}
	for _, m := range st.Cluster.Members {
		add(&nodes, "node-fail="+m.Name, m.Name)
		for i := range m.Addresses {
			number := strconv.Itoa(i)
			add(&links, "link-fail="+m.Name+":"+number, m.Name+" link "+number)
			if i == len(networks.List) {
				add(&networks, "link-fail="+number, "link "+number+" of all nodes")
			}
		}
	}
	for _, row := range resourceRows(st, nil) {
		if row.primitive != "" && len(row.Places) > 0 {
			add(&resources, "resource-fail="+row.ID, row.ID)
		}
	}
	return []choices{nodes, networks, links, resources}
}
