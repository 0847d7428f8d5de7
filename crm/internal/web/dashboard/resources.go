package dashboard

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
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
	Address     string
	Places      []place
	More        int // places that are not named
	Note        string

	primitive string // whose instances these are; "" for a group
	top       string // the resource that contains it, or itself
	down      bool   // it should serve, and does not

	condition api.Finding     // the gravest about how it runs now
	blocked   api.Finding     // the first about an action that cannot happen
	reasons   []policy.Reason // against those actions
}

var (
	nodeLost    = badge{bad, "Node lost"}
	notPromoted = badge{bad, "Not promoted"}
	crashing    = badge{bad, "Crashing"}
	failing     = badge{bad, "Failing"}
	noServer    = badge{bad, "No server"}
	checkFails  = badge{warning, "Check fails"}
	degraded    = badge{warning, "Degraded"}
	unmanaged   = badge{warning, "Unmanaged"}
	disabled    = badge{idle, "Disabled"}
)

// conditions are the findings that tell how a resource runs now.
var conditions = []finding.Code{health.CrashLoop, decide.PromotionFails, health.Down, health.PromotionWaits, health.Failing, health.CheckNotPassed, health.Degraded}

// place is where an instance is active.
type place struct {
	Node string
	Word string // unless it is simply started

	promoted bool
}

// rowMaker has what the rows of one status have in common.
type rowMaker struct {
	status   *api.Status
	unknown  map[string]bool        // nodes
	starting map[string]bool        // primitives whose start or promotion is decided
	found    map[string]api.Finding // of each primitive, the gravest about how it runs now
	blocked  map[string]api.Finding
	reasons  map[string][]policy.Reason
	noServer map[string]bool
	roles    map[instance]string
	rows     []resourceRow
}

func resourceRows(st *api.Status, nodes []nodeCard) []resourceRow {
	m := rowMaker{
		status: st, roles: rolesOf(st), unknown: map[string]bool{}, starting: map[string]bool{}, noServer: map[string]bool{},
		found: map[string]api.Finding{}, blocked: map[string]api.Finding{}, reasons: map[string][]policy.Reason{},
	}
	for _, f := range slices.Backward(st.Findings) { // the critical ones are the first
		switch name := state.BaseName(f.Resource); {
		case f.Code == health.Blocked:
			m.blocked[name] = f
		case f.Code == lbhealth.NoGoodServer:
			m.noServer[name] = true
		case slices.Contains(conditions, f.Code) && (f.Critical || m.found[name].Code != health.CheckNotPassed):
			m.found[name] = f
		}
	}
	for _, x := range st.Blocked {
		m.reasons[state.BaseName(x.Resource)] = append(m.reasons[state.BaseName(x.Resource)], x.Reasons...)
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
	row.primitive, row.Note, row.Address = r.ID, noteOf(r), r.Address
	row.condition, row.blocked, row.reasons = m.found[r.ID], m.blocked[r.ID], m.reasons[r.ID]
	var serving, promoted, lost int
	pending := ""
	for _, p := range r.Instances {
		word := placeWord(p, m.unknown[p.Node])
		if role := m.roles[instance{r.ID, p.Node}]; role != string(apitypes.Replica) && (word == "" || word == "promoted") {
			word = cmp.Or(role, word)
		}
		row.Places = append(row.Places, place{p.Node, word, p.Role == policy.RolePromoted})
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
	slices.SortStableFunc(row.Places, func(a, b place) int {
		return cmp.Or(truth(b.promoted)-truth(a.promoted), len(b.Word)-len(a.Word))
	})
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
	if serves && m.noServer[r.ID] {
		row.badge = noServer
	}
}

func (m *rowMaker) state(r *api.Resource, serves bool, serving, lost int, pending string) badge {
	found := m.found[r.ID]
	switch {
	case serves && (r.Failed || lost > 0 || len(r.Blocked) > 0):
		return degraded
	case lost > 0 && (serving == 0 || r.Role == policy.RolePromoted):
		return nodeLost
	case found.Critical && (found.Code == health.CrashLoop || found.Code == decide.PromotionFails):
		return crashing
	case pending != "":
		return badge{busy, pending}
	case r.Failed:
		return badge{bad, "Failed"}
	case found.Critical && found.Code == health.Failing:
		return failing
	case serves && r.Unmanaged:
		return unmanaged
	case serves && found.Code == health.CheckNotPassed && serving == 1:
		return checkFails
	case serves && found.Code != "":
		return degraded
	case serves:
		return badge{good, "Running"}
	case r.StandsBy:
		return badge{idle, "Standing by"}
	case len(r.Blocked) > 0:
		return badge{bad, "Blocked"}
	case m.starting[r.ID] && lost == 0 && !slices.ContainsFunc(m.status.Fencing, func(f api.Fencing) bool { return f.LastError != "" }):
		return badge{busy, "Waiting"}
	case r.AwaitsTicket && !found.Critical:
		return badge{idle, "No ticket"}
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
		return "not monitored or recovered"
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
