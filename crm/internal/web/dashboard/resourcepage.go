package dashboard

import (
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

type resourceData struct {
	offers
	Name      string
	Within    string
	Rows      []resourceRow
	Notices   []notice
	Settings  []setting
	Targets   []string // nodes to which it could be moved
	MayMove   bool
	Moves     string // what moves: the resource, or the group that it is in
	Explain   *api.Explanation
	Obstacles []policy.Reason
	Problem   string // why there is no explanation
	Servers   []api.VirtualServer
	Events    []eventRow
	Databases []database
	Graphs    *graphs
}

func (d *Dashboard) resourcePage(r *http.Request, now *frame) (*page, error) {
	name, st := state.BaseName(r.FormValue("name")), now.Status
	data := resourceData{Name: name}
	p, err := readPeriod(r, "resource")
	if err != nil {
		return nil, err
	}
	data.Explain, err = d.client.Explain(r.Context(), name, "")
	path := find(st.Resources, name)
	if path == nil && err != nil {
		return nil, err
	}
	data.Problem = messageOf(err)
	if data.Explain != nil {
		data.Obstacles = obstacles(data.Explain.Explanation)
	}
	if path != nil {
		data.describe(now, path)
		placed := data.Explain
		if data.Moves = name; len(path) > 1 && path[0].Kind == policy.Group {
			data.Moves = path[0].ID
			placed, _ = d.client.Explain(r.Context(), data.Moves, "") // without it no move is offered
		}
		if !path[len(path)-1].Unmanaged { // the cluster would not move it
			data.Targets = targets(st, path[len(path)-1], placed)
		}
		data.offers = d.offer(r.Context(), slices.Concat(resumptions(data.Settings), resourceActions(path[len(path)-1])))
		data.MayMove = d.lacking(r.Context(), action{Do: "move", Resource: data.Moves}) == ""
		d.restrict(r.Context(), data.Notices, data.Settings)
		data.Graphs = d.resourceGraphs(r, st, p, name)
	}
	data.Events, err = d.latestEvents(r, st, api.HistoryQuery{Resource: name})
	return &page{Title: "Resource " + name, Template: "resource", Data: data, Live: true, Measured: p.moves()}, err
}

func (data *resourceData) describe(now *frame, path []*api.Resource) {
	st, r := now.Status, path[len(path)-1]
	parts := collect(r, map[string]bool{})
	if len(path) > 1 {
		data.Within = path[len(path)-2].ID
	}
	related := func(name string) bool {
		return parts[state.BaseName(name)] || slices.ContainsFunc(path, func(p *api.Resource) bool { return p.ID == name })
	}
	nodes := nodeCards(st, now.silent)
	rows := resourceRows(st, nodes)
	data.Notices = about(noticesOf(st, nodes, rows, now.events), link("resource", "name", data.Name), func(n notice) bool { return related(n.Resource) })
	data.Rows = slices.DeleteFunc(rows, func(row resourceRow) bool { return !parts[row.ID] && !parts[row.primitive] })
	data.Settings = slices.DeleteFunc(settingsOf(st.Manual), func(s setting) bool { return s.Kind == "node" || !related(s.Object) })
	data.Databases = slices.DeleteFunc(databasesOf(st, now.silent), func(db database) bool { return !parts[db.Resource] })
	data.Servers = slices.DeleteFunc(slices.Clone(st.VirtualServers), func(v api.VirtualServer) bool { return !parts[v.Resource] })
}

// Verdict is the word for a node in the explanation. All nodes of a database are chosen, so each has its role.
func (data resourceData) Verdict(v policy.NodeVerdict) badge {
	if v.Word == policy.Impossible {
		return badge{warning, "Not possible"}
	}
	if v.Word != policy.Chosen {
		return badge{idle, "Possible"}
	}
	for _, db := range data.Databases {
		if at := slices.IndexFunc(db.Instances, func(i instanceRow) bool { return i.Node == v.Node && i.Role != "" }); at >= 0 {
			return badge{good, "Runs as " + db.Instances[at].Role}
		}
	}
	return badge{good, "Chosen"}
}

// targets are the nodes to which a resource could be moved.
func targets(st *api.Status, r *api.Resource, x *api.Explanation) []string {
	var out []string
	for _, n := range st.Nodes {
		if x != nil && n.Online && slices.ContainsFunc(x.Nodes, func(v policy.NodeVerdict) bool {
			return v.Node == n.Name && v.Word != policy.Impossible && (!v.Here || r.Role == policy.RolePromoted && !promotedOn(x.Now, n.Name))
		}) {
			out = append(out, n.Name)
		}
	}
	return out
}

// resumptions are the actions that give a resource back to the cluster.
func resumptions(settings []setting) []action {
	var out []action
	for _, s := range settings {
		for _, a := range []action{{Do: "ready", Resource: s.Object}, {Do: "manage", Resource: s.Object}} {
			if a.command() == s.Undo {
				out = append(out, a)
			}
		}
	}
	return out
}

func resourceActions(r *api.Resource) []action {
	verbs := []string{"stop", "restart", "maintenance", "cleanup"}
	if r.Disabled && !slices.ContainsFunc(r.Children, func(member api.Resource) bool { return !member.Disabled }) {
		verbs = []string{"start", "maintenance", "cleanup"}
	}
	var out []action
	for _, verb := range verbs {
		if verb != "maintenance" || !r.Unmanaged {
			out = append(out, action{Do: verb, Resource: r.ID})
		}
	}
	return out
}

// obstacles are the reasons against a resource that no node's verdict repeats.
func obstacles(x *policy.Explanation) []policy.Reason {
	all := slices.Clone(x.Stopped)
	for _, b := range x.Blocked {
		all = append(all, b.Reasons...)
	}
	return slices.DeleteFunc(all, func(r policy.Reason) bool {
		return slices.ContainsFunc(x.Nodes, func(n policy.NodeVerdict) bool {
			return slices.ContainsFunc(n.Why, func(w policy.Reason) bool { return w.Rule == r.Rule })
		})
	})
}

func promotedOn(list []policy.Placement, node string) bool {
	return slices.ContainsFunc(list, func(p policy.Placement) bool { return p.Node == node && p.Role == policy.RolePromoted })
}
