package dashboard

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxPlaces is how many nodes a row names. A larger clone names its unusual instances first.
const maxPlaces = 6

// resourceRow is a line of the list of resources. A clone of one primitive takes one line.
type resourceRow struct {
	badge
	ID          string
	Depth       int
	Kind        string // the agent, or "group"
	Description string
	Places      []place
	More        int // places that are not named
	Note        string

	primitive string // whose instances these are; "" for a group
	others    string // what blocks it beside Note
	top       string // the resource that contains it, or itself
	down      bool   // it should serve, and does not
}

var (
	nodeLost    = badge{bad, "Node lost"}
	notPromoted = badge{bad, "Not promoted"}
	crashing    = badge{bad, "Crashing"}
	failing     = badge{bad, "Failing"}
	checkFails  = badge{warning, "Check fails"}
	degraded    = badge{warning, "Degraded"}
	unmanaged   = badge{warning, "Unmanaged"}
	disabled    = badge{idle, "Disabled"}
)

// conditions are the findings that tell how a resource runs now. The API judges them, and not the page.
var conditions = []api.FindingKind{api.FindingCrashLoop, api.FindingDown, api.FindingFailing, api.FindingUnproven, api.FindingDegraded}

// place is where an instance is active.
type place struct {
	Node string
	Word string // unless it is simply started
}

// rowMaker has what the rows of one status have in common.
type rowMaker struct {
	status   *api.Status
	unknown  map[string]bool        // nodes
	starting map[string]bool        // primitives whose start or promotion is decided
	found    map[string]api.Finding // of each primitive, the gravest about how it runs now
	rows     []resourceRow
}

func resourceRows(st *api.Status, nodes []nodeCard) []resourceRow {
	m := rowMaker{status: st, unknown: map[string]bool{}, starting: map[string]bool{}, found: map[string]api.Finding{}}
	for _, f := range slices.Backward(st.Findings) { // the critical ones are the first
		if slices.Contains(conditions, f.Kind) && (f.Critical || m.found[f.Resource].Kind != api.FindingUnproven) {
			m.found[f.Resource] = f
		}
	}
	for _, n := range nodes {
		m.unknown[n.Name] = n.Unknown
	}
	for _, a := range st.Next {
		if st.Cluster.Quorum && (a.Task == policy.TaskStart || a.Task == policy.TaskPromote) {
			m.starting[state.BaseName(a.Resource)] = true
		}
	}
	for i := range st.Resources {
		m.add(&st.Resources[i], st.Resources[i].ID, 0)
	}
	return m.rows
}

func (m *rowMaker) add(r *api.Resource, top string, depth int) {
	row := resourceRow{ID: r.ID, Depth: depth, Kind: r.Agent, Description: r.Description, top: top}
	switch {
	case len(r.Children) == 0:
		m.primitive(&row, r)
		m.rows = append(m.rows, row)
	case r.Kind == policy.Clone && len(r.Children[0].Children) == 0:
		row.Kind, row.Description = "clone of "+r.Children[0].Agent, cmp.Or(r.Description, r.Children[0].Description)
		m.primitive(&row, &r.Children[0])
		m.rows = append(m.rows, row)
	default:
		at := len(m.rows)
		row.Kind = string(r.Kind)
		m.rows = append(m.rows, row)
		for i := range r.Children {
			m.add(&r.Children[i], top, depth+1)
		}
		sumUp(&m.rows[at], m.rows[at+1:])
	}
}

// sumUp gives a group the state of its worst member.
func sumUp(group *resourceRow, members []resourceRow) {
	group.badge, group.Places, group.More = members[0].badge, members[0].Places, members[0].More
	for _, m := range members[1:] {
		if m.Tone != group.Tone && worse(m.Tone, group.Tone) == m.Tone {
			group.badge = m.badge
		}
	}
	if group.Tone == good && slices.ContainsFunc(members, func(m resourceRow) bool { return m.Tone == idle }) {
		group.badge = badge{warning, "Partly stopped"}
	}
}

func (m *rowMaker) primitive(row *resourceRow, r *api.Resource) {
	row.primitive = r.ID
	var serving, promoted, lost int
	pending := ""
	for _, p := range r.Instances {
		word := placeWord(p, m.unknown[p.Node])
		row.Places = append(row.Places, place{p.Node, word})
		switch {
		case m.unknown[p.Node]:
			lost++
		case p.Pending != "" && render.RoleText(p) != string(p.Role):
			pending = render.RoleText(p)
		case !p.Failed:
			serving++
			if p.Role == policy.RolePromoted {
				promoted++
			}
		}
	}
	slices.SortStableFunc(row.Places, func(a, b place) int { return len(b.Word) - len(a.Word) })
	if len(row.Places) > maxPlaces {
		row.Places, row.More = row.Places[:maxPlaces], len(row.Places)-maxPlaces
	}
	promotable := r.Role == policy.RolePromoted || r.Role == policy.RoleUnpromoted
	serves := serving > 0 && (!promotable || promoted > 0) && !m.found[r.ID].Critical
	row.badge = m.state(r, serves, serving, lost, pending)
	if row.Tone == busy && m.found[r.ID].Critical { // the outage lasts until a start succeeds
		row.Tone = bad
	}
	row.down = !serves && row.Tone == bad
	if _, none := lastServer(m.status, r.ID); serves && none {
		row.badge = noServer
	}
	if row.Note = noteOf(r); len(r.Blocked) > 1 {
		rest := slices.DeleteFunc(slices.Clone(r.Blocked[1:]), func(text string) bool { // the notice tells these in its own words
			return strings.HasPrefix(text, "it does not run since") || strings.Contains(text, "tried again by itself") ||
				strings.Contains(text, "cleanup") && strings.Contains(row.Note, "cleanup")
		})
		row.others = strings.Join(rest[:min(len(rest), 3)], "; ")
	}
}

func (m *rowMaker) state(r *api.Resource, serves bool, serving, lost int, pending string) badge {
	found := m.found[r.ID]
	switch {
	case serves && (r.Failed || lost > 0 || len(r.Blocked) > 0):
		return degraded
	case lost > 0 && (serving == 0 || r.Role == policy.RolePromoted):
		return nodeLost
	case found.Critical && found.Kind == api.FindingCrashLoop:
		return crashing
	case pending != "":
		return badge{busy, pending}
	case r.Failed:
		return badge{bad, "Failed"}
	case found.Critical && found.Kind == api.FindingFailing:
		return failing
	case serves && r.Unmanaged:
		return unmanaged
	case serves && found.Kind == api.FindingUnproven && serving == 1:
		return checkFails
	case serves && found.Kind != "":
		return degraded
	case serves:
		return badge{good, "Running"}
	case r.StandsBy:
		return badge{idle, "Standing by"}
	case len(r.Blocked) > 0:
		return badge{bad, "Blocked"}
	case m.starting[r.ID] && lost == 0 && !slices.ContainsFunc(m.status.Fencing, func(f api.Fencing) bool { return f.LastError != "" }):
		return badge{busy, "Waiting"}
	case serving > 0:
		return notPromoted
	case r.Disabled || m.status.Options.StopAll:
		return disabled
	}
	return badge{bad, "Stopped"}
}

func placeWord(p policy.Placement, unknown bool) string {
	switch word := render.RoleText(p); {
	case unknown && p.Role == policy.RolePromoted:
		return "promoted, not answering"
	case unknown:
		return "not answering"
	case p.Failed:
		return "failed"
	case word != string(policy.RoleStarted) && word != string(policy.RoleUnpromoted):
		return strings.ToLower(word)
	}
	return ""
}

func noteOf(r *api.Resource) string {
	switch {
	case len(r.Blocked) > 0:
		return r.Blocked[0]
	case r.Orphaned:
		return "removed from the configuration"
	case r.Unmanaged:
		return "not watched or recovered"
	}
	return ""
}

// find returns a resource with those that contain it, the outermost first.
func find(list []api.Resource, name string) []*api.Resource {
	for i := range list {
		if list[i].ID == name {
			return []*api.Resource{&list[i]}
		}
		if path := find(list[i].Children, name); path != nil {
			return append([]*api.Resource{&list[i]}, path...)
		}
	}
	return nil
}

func collect(r *api.Resource, names map[string]bool) map[string]bool {
	names[r.ID] = true
	for i := range r.Children {
		collect(&r.Children[i], names)
	}
	return names
}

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
}

func (d *Dashboard) resourcePage(r *http.Request, now *frame) (*page, error) {
	name, st := state.BaseName(r.FormValue("name")), now.Status
	data := resourceData{Name: name}
	var err error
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
	}
	events, err := d.client.History(r.Context(), api.HistoryQuery{Resource: name, Since: time.Now().AddDate(0, 0, -7), Limit: 15})
	data.Events = eventRows(events)
	return &page{Title: "Resource " + name, Template: "resource", Data: data, Live: true}, err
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
	data.Servers = slices.DeleteFunc(slices.Clone(st.VirtualServers), func(v api.VirtualServer) bool { return !parts[v.Resource] })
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
