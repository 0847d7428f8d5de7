package callback

import (
	"cmp"
	"encoding/xml"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The XML of crm_mon(8). Agents look through it with grep, line by line, so that the order
// of the attributes counts: galera and redis want role, active, orphaned, failed.
type (
	monitor struct {
		XMLName    xml.Name
		Version    string        `xml:"version,attr,omitempty"`
		API        string        `xml:"api-version,attr,omitempty"`
		Request    string        `xml:"request,attr,omitempty"`
		Summary    monSummary    `xml:"summary"`
		Nodes      []monNode     `xml:"nodes>node"`
		Resources  []monResource `xml:"resources>resource"`
		Attributes []monSet      `xml:"node_attributes>node"`
		Status     *monStatus    `xml:"status"`
	}
	monSummary struct {
		Stack      monStack `xml:"stack"`
		DC         monDC    `xml:"current_dc"`
		Updated    monTime  `xml:"last_update"`
		Changed    monTime  `xml:"last_change"`
		Nodes      monCount `xml:"nodes_configured"`
		Resources  monCount `xml:"resources_configured"`
		Switchings monFlags `xml:"cluster_options"`
	}
	monStack struct {
		Type string `xml:"type,attr"`
	}
	monDC struct {
		Present bool   `xml:"present,attr"`
		Version string `xml:"version,attr,omitempty"`
		Name    string `xml:"name,attr,omitempty"`
		ID      string `xml:"id,attr,omitempty"`
		Quorum  bool   `xml:"with_quorum,attr"`
	}
	monTime struct {
		Time string `xml:"time,attr"`
		User string `xml:"user,attr,omitempty"`
	}
	monCount struct {
		Number int `xml:"number,attr"`
	}
	monFlags struct {
		Fencing     bool `xml:"stonith-enabled,attr"`
		Maintenance bool `xml:"maintenance-mode,attr"`
		StopAll     bool `xml:"stop-all-resources,attr"`
	}
	monNode struct {
		Name          string `xml:"name,attr"`
		ID            string `xml:"id,attr"`
		Online        bool   `xml:"online,attr"`
		Standby       bool   `xml:"standby,attr"`
		StandbyOnFail bool   `xml:"standby_onfail,attr"`
		Maintenance   bool   `xml:"maintenance,attr"`
		Pending       bool   `xml:"pending,attr"`
		Unclean       bool   `xml:"unclean,attr"`
		Shutdown      bool   `xml:"shutdown,attr"`
		ExpectedUp    bool   `xml:"expected_up,attr"`
		DC            bool   `xml:"is_dc,attr"`
		Running       int    `xml:"resources_running,attr"`
		Type          string `xml:"type,attr"`
	}
	monResource struct {
		ID       string    `xml:"id,attr"`
		Agent    string    `xml:"resource_agent,attr"`
		Role     string    `xml:"role,attr"`
		Active   bool      `xml:"active,attr"`
		Orphaned bool      `xml:"orphaned,attr"`
		Blocked  bool      `xml:"blocked,attr"`
		Managed  bool      `xml:"managed,attr"`
		Failed   bool      `xml:"failed,attr"`
		Ignored  bool      `xml:"failure_ignored,attr"`
		On       int       `xml:"nodes_running_on,attr"`
		Pending  string    `xml:"pending,attr,omitempty"`
		Nodes    []monHost `xml:"node"`
	}
	monHost struct {
		Name string `xml:"name,attr"`
		ID   string `xml:"id,attr"`
	}
	monSet struct {
		Name  string    `xml:"name,attr"`
		Pairs []monPair `xml:"attribute"`
	}
	monPair struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	monStatus struct {
		Code    int    `xml:"code,attr"`
		Message string `xml:"message,attr"`
	}
)

// monitorOf is the status as crm_mon --output-as=xml has it, or with old as --as-xml does, for an
// agent on a node or for nobody in particular.
func monitorOf(st *api.Status, old bool, asker string) monitor {
	m := monitor{
		XMLName: xml.Name{Local: "pacemaker-result"}, API: "2.25", Request: "crm_mon --output-as=xml", Summary: summaryOf(st),
		Status: &monStatus{Message: "OK"},
	}
	if old {
		m.XMLName.Local, m.Version, m.API, m.Request, m.Status = "crm_mon", standsFor, "", "", nil
	}
	for _, n := range st.Nodes {
		m.Nodes = append(m.Nodes, monNode{
			Name: n.Name, ID: n.Name, Online: n.Online, Standby: n.Standby, StandbyOnFail: n.StandbyOnFail, Maintenance: n.Maintenance, Pending: n.Pending,
			Unclean: n.Unclean, Shutdown: n.Shutdown, ExpectedUp: n.Online || n.Unclean, DC: n.DC, Running: len(n.Resources),
			Type: map[bool]string{true: "remote", false: "member"}[n.Remote],
		})
		if len(n.Attributes) > 0 {
			set := monSet{Name: n.Name}
			for _, name := range slices.Sorted(maps.Keys(n.Attributes)) {
				set.Pairs = append(set.Pairs, monPair{Name: name, Value: n.Attributes[name]})
			}
			m.Attributes = append(m.Attributes, set)
		}
	}
	known := resourcesOf(st)
	for _, p := range st.Placement {
		r := known.instance(p)
		if asker != "" && p.Pending == policy.TaskPromote && promotedBefore(st, p, asker) {
			r.Role = string(policy.RolePromoted)
		}
		if asker != "" && slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == p.Node && away(n) }) {
			r.Failed = true // nobody can join it
		}
		m.Resources = append(m.Resources, r)
	}
	return m
}

// away says whether a node is lost, or was never heard since this one has booted: after a power
// failure everywhere, the log still has the primaries of before.
func away(n api.Node) bool { return !n.Online || n.Membership == "lost" || n.Membership == "unknown" }

// promotedBefore says whether an instance that is on its way to be promoted was so before the one
// that an agent promotes on the asking node.
//
// The agent of galera asks during its promotion whether there is a primary to join, and
// begins a new database if not. If its own promotion counted, nobody would ever begin. If
// none did, two that are promoted at the same time could begin one each. Invariant: of any
// two, one counts for the other. The order is that of the log, so that a node that knows of
// a promotion knows of all before it.
func promotedBefore(st *api.Status, p policy.Placement, asker string) bool {
	promotion := func(node string) *api.Operation {
		for i, op := range st.Pending {
			if op.Task == policy.TaskPromote && op.Node == node && state.BaseName(op.Resource) == state.BaseName(p.Resource) {
				return &st.Pending[i]
			}
		}
		return nil
	}
	own, other := promotion(asker), promotion(p.Node)
	return own != nil && other != nil && cmp.Or(cmp.Compare(other.Index, own.Index), cmp.Compare(other.ID, own.ID)) < 0
}

func summaryOf(st *api.Status) monSummary {
	const layout = "Mon Jan _2 15:04:05 2006"
	s := monSummary{
		Stack: monStack{Type: "holdfast"}, Updated: monTime{Time: st.Time.Format(layout)},
		Nodes: monCount{len(st.Nodes)}, Resources: monCount{len(st.Placement)},
		Switchings: monFlags{Fencing: st.Options.Fencing, Maintenance: st.Options.Maintenance, StopAll: st.Options.StopAll},
	}
	if st.Config.At != (time.Time{}) {
		s.Changed = monTime{Time: st.Config.At.Format(layout), User: st.Config.Author}
	}
	if st.Cluster.Leader != "" {
		s.DC = monDC{Present: true, Version: st.Version, Name: st.Cluster.Leader, ID: st.Cluster.Leader, Quorum: st.Cluster.Quorum}
	}
	return s
}

// resources are what is known of them by their configured names.
type resources struct {
	agents map[string]string
	unique map[string]bool // its instances differ, and are called by their numbers, too
}

func resourcesOf(st *api.Status) resources {
	known := resources{agents: map[string]string{}, unique: map[string]bool{}}
	var learn func([]api.Resource)
	learn = func(list []api.Resource) {
		for _, r := range list {
			known.agents[r.ID] = r.Agent
			learn(r.Children)
		}
	}
	learn(st.Resources)
	var look func(list []policy.Resource, unique bool)
	look = func(list []policy.Resource, unique bool) {
		for i := range list {
			r := &list[i]
			known.unique[r.ID] = unique || r.Kind == policy.Clone && isTrue(meta(r, "globally-unique"))
			look(r.Children, known.unique[r.ID])
		}
	}
	if st.Shape != nil {
		look(st.Shape.Resources, false)
	}
	return known
}

// name is how an agent calls an instance, in OCF_RESOURCE_INSTANCE too: "db" for each of
// some that are all alike, "db:0" where they differ.
func (k resources) name(instance string) string {
	if base := state.BaseName(instance); !k.unique[base] {
		return base
	}
	return instance
}

func (k resources) instance(p policy.Placement) monResource {
	r := monResource{
		ID: k.name(p.Resource), Agent: k.agents[state.BaseName(p.Resource)], Role: string(p.Role), Active: p.Role != policy.RoleStopped, Orphaned: p.Orphaned,
		Blocked: p.Blocked, Managed: !p.Unmanaged, Failed: p.Failed, Pending: underWay[p.Pending],
	}
	if p.Pending == policy.TaskPromote {
		r.Role = string(policy.RoleUnpromoted) // see promotedBefore
	}
	if p.Node != "" {
		r.On, r.Nodes = 1, []monHost{{Name: p.Node, ID: p.Node}}
	}
	return r
}

// underWay are the words for operations that are not over.
var underWay = map[string]string{
	policy.TaskStart: "Starting", policy.TaskStop: "Stopping", policy.TaskPromote: "Promoting", policy.TaskDemote: "Demoting",
	policy.TaskMigrateTo: "Migrating", policy.TaskMigrateFrom: "Migrating",
}

func isTrue(text string) bool {
	return slices.Contains([]string{"true", "yes", "on", "y", "1"}, strings.ToLower(text))
}

// meta is a meta-attribute as it stands in the configuration, or "".
func meta(r *policy.Resource, name string) string {
	for _, set := range r.Meta {
		for _, p := range set.Pairs {
			if p.Name == name {
				return p.Value
			}
		}
	}
	return ""
}
