package adopt

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// olderOptions are the names that every Pacemaker knows, for those of its later releases.
var olderOptions = map[string]string{
	"fencing-enabled": "stonith-enabled", "fencing-action": "stonith-action", "fencing-timeout": "stonith-timeout",
	"stop-removed-resources": "stop-orphan-resources", "cancel-removed-actions": "stop-orphan-actions",
}

var rootElement = model.Pattern(`<cib\s[^>]*>`)

// export writes Holdfast's configuration, settings and lasting attributes as a CIB in maintenance.
// old is Pacemaker's last CIB, and installed the header of an empty one.
func (s *Survey) export(st *state.State, m *marker, old *snapshot, installed header, now time.Time) ([]byte, error) {
	s.Nodes = slices.Sorted(maps.Keys(st.Nodes))
	set := (&api.Configuration{Documents: st.Config.Documents}).Set()
	d, found := config.Decode(set, config.Options{KnownNodes: s.Nodes, NoLints: true, ACLsWork: true, Force: true})
	if err := found.Err(); err != nil {
		return nil, err
	}
	s.Cluster = d.Cluster.Name
	s.surveyExport(st, d, old)
	c := d.Policy
	exportNodes(c, st, old)
	exportSettings(c, st, now)
	exportOptions(c, st, m, old)
	var text bytes.Buffer
	if err := cib.FromDecoded(d).Export(&text); err != nil {
		return nil, err
	}
	// The nodes take the CIB with the highest admin_epoch, so a later configuration wins.
	root := fmt.Sprintf(`<cib crm_feature_set=%q validate-with=%q admin_epoch="%d" epoch="1" num_updates="0">`, installed.FeatureSet, installed.Validation, old.AdminEpoch+st.Config.Version)
	return rootElement().ReplaceAllLiteral(text.Bytes(), []byte(root)), nil
}

// surveyExport finds what Pacemaker cannot take over. A built-in fence device that replaced a
// plugin of cluster-glue becomes that plugin again.
func (s *Survey) surveyExport(st *state.State, d *config.Decoded, old *snapshot) {
	if !slices.Equal(s.Nodes, old.nodes()) {
		s.refuse("Holdfast has the nodes %s, and Pacemaker had %s: the two node lists must match", strings.Join(s.Nodes, ", "), strings.Join(old.nodes(), ", "))
	}
	for _, name := range lists.Filter(s.Nodes, d.Policy.IsRemoteNode) {
		s.refuse("remote node %s cannot return to Pacemaker while it is a member: run 'crm cluster leave' there first", name)
	}
	if d.Cluster.Watchdog != nil {
		s.refuse("the last nodes in Holdfast would lose quorum during the return to Pacemaker and be reset by the watchdog: remove the watchdog block first")
	}
	if len(st.Removed) > 0 {
		s.refuse("deleted resources have not stopped yet: see 'crm status'")
	}
	for _, r := range primitives(d.Policy) {
		if _, ours := builtin.New(agent.Runner{}).Devices[r.Type]; ours && r.Class == model.FenceClass {
			s.restoreDevice(r, state.FindResource(old.Config, r.ID))
		} else if r.Class == agents.BuiltIn {
			s.refuse("%s: Pacemaker cannot run the built-in agent %s: change to an OCF agent first", r.ID, r.Type)
		}
	}
	for _, need := range reach.Needs(d.Policy) {
		s.remark(need.Top.ID, "Pacemaker ignores the 'reaches' setting: add a clone of ocf:pacemaker:ping and a location constraint instead")
	}
	for _, r := range allResources(d.Policy) {
		s.plainValues(r.ID, static.Written(r.Params))
	}
	for _, f := range d.Files {
		s.remark(f.Name, "Pacemaker does not manage files: the file stays on the nodes unchanged")
	}
	for _, j := range d.Jobs {
		s.remark(j.Name, "Pacemaker does not support jobs, so the job is left out")
	}
	for _, alert := range d.Alerts {
		if alert.Kind != "script" {
			s.remark(alert.Name, "Pacemaker has no alerts of kind "+alert.Kind+": left out")
		}
	}
}

func (s *Survey) restoreDevice(r, was *policy.Resource) {
	if was == nil || was.Class != model.FenceClass {
		s.refuse("%s: Pacemaker cannot run the built-in fence device %s: change to a fence_* agent first", r.ID, r.Type)
		return
	}
	s.remark(r.ID, "becomes "+was.Type+" again, with the parameters that it had in Pacemaker")
	r.Type, r.Params = was.Type, was.Params
}

// plainValues undoes the escaping of values that look like references to secrets, and refuses real ones.
func (s *Survey) plainValues(resource string, pairs []policy.Pair) {
	for i, p := range pairs {
		text, _, isRef := secretref.Parse(p.Value)
		if isRef {
			s.refuse("%s: Pacemaker cannot read the secret of %s: write the value into the configuration first", resource, p.Name)
			continue
		}
		pairs[i].Value = text
	}
}

// update sets the values that are not empty, in the order of their names.
func update(sets *[]policy.NVSet, values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" {
			model.Update(sets, policy.Pair{Name: name, Value: values[name]})
		}
	}
}

// exportNodes gives the nodes Corosync's ids again.
func exportNodes(c *policy.Config, st *state.State, old *snapshot) {
	var nodes []policy.Node
	for _, was := range old.Config.Nodes {
		if was.Type == "remote" {
			continue
		}
		n := policy.Node{Name: was.Name}
		if i := slices.IndexFunc(c.Nodes, func(n policy.Node) bool { return n.Name == was.Name }); i >= 0 {
			n = c.Nodes[i]
		}
		n.ID = was.ID
		if now := st.Nodes[n.Name]; now != nil {
			update(&n.Attributes, now.Lasting)
			update(&n.Utilization, now.Provides)
		}
		set := st.Settings.Nodes[n.Name]
		on := map[bool]string{true: "on"}
		update(&n.Attributes, map[string]string{"standby": on[set.Standby], "maintenance": on[set.Maintenance]})
		nodes = append(nodes, n)
	}
	c.Nodes = append(nodes, lists.Filter(c.Nodes, policy.Node.IsRemote)...)
}

// exportSettings writes the operators' settings as Pacemaker's tools would have, so that these can take
// them back.
func exportSettings(c *policy.Config, st *state.State, now time.Time) {
	settings := st.ResourceSettings()
	for _, r := range allResources(c) {
		set := settings[r.ID]
		update(&r.Meta, map[string]string{"target-role": set.TargetRole, "maintenance": set.Maintenance, "is-managed": set.Managed})
		update(&r.Utilization, st.Needs[r.ID])
	}
	c.Constraints = append(c.Constraints, drbd.Constraints(c, st.Attributes)...)
	for _, r := range st.Settings.Rules {
		if !r.InForce(now) {
			continue
		}
		l := &policy.Location{ID: "cli-ban-" + r.Resource + "-on-" + r.Node, Resource: r.Resource, Node: r.Node, Score: r.Score}
		if r.Score != "-INFINITY" {
			l.ID = "cli-prefer-" + r.Resource
		}
		for slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool { return k.ID() == l.ID }) {
			l.ID += "-" + r.Node
		}
		r.Limit(l)
		c.Constraints = append(c.Constraints, policy.Constraint{Location: l})
	}
}

// mainOptions is the set into which Pacemaker's tools write unless they are told otherwise.
const mainOptions = "cib-bootstrap-options"

// exportOptions puts each option into the set in which Pacemaker had it. Agents name their set when they
// read and write, and would else make a second pair.
func exportOptions(c *policy.Config, st *state.State, m *marker, old *snapshot) {
	values := take(&c.Options, func(string) bool { return true })
	for name, older := range olderOptions {
		values[older], values[name] = cmp.Or(values[name], values[older]), ""
	}
	for name, value := range st.Attributes {
		if !strings.HasPrefix(name, markerName) && !drbd.IsFence(name) {
			values[name] = value
		}
	}
	values[maintenanceOption], values[markerName] = "true", m.String()
	home := map[string]string{markerName: markerName}
	for _, set := range old.Config.Options {
		for _, p := range set.Pairs {
			if len(set.Rules) == 0 {
				home[p.Name] = set.ID
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] == "" {
			continue
		}
		id := cmp.Or(home[name], mainOptions)
		i := slices.IndexFunc(c.Options, func(s policy.NVSet) bool { return s.ID == id })
		if i < 0 {
			i, c.Options = len(c.Options), append(c.Options, policy.NVSet{ID: id})
		}
		c.Options[i].Pairs = append(c.Options[i].Pairs, policy.Pair{Name: name, Value: values[name]})
	}
}

// transientAttributes are those of a node that Pacemaker has to be told after it has started.
func transientAttributes(st *state.State, node string) map[string]string {
	out := map[string]string{}
	if n := st.Nodes[node]; n != nil {
		maps.Copy(out, n.Attributes)
	}
	maps.DeleteFunc(out, func(name, _ string) bool { return managersOwn(name) })
	if st.Settings.Nodes[node].StandbyReboot {
		out["standby"] = "on"
	}
	return out
}
