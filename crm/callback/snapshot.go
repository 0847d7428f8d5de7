package callback

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// snapshot is what the daemon knows, for commands that need more than the status.
type snapshot struct {
	*api.Status
	state *state.State
}

// snapshot has the values of parameters only if the caller may see them.
func (c *call) snapshot(ctx context.Context) (snapshot, error) {
	return c.snapshotOf(ctx, c.daemon.StateAsAllowed)
}

func (c *call) snapshotOf(ctx context.Context, ask func(context.Context) (*state.State, error)) (snapshot, error) {
	st, err := c.daemon.Status(ctx)
	if err != nil {
		return snapshot{}, err
	}
	all, err := ask(ctx)
	if err == nil && !st.Cluster.Quorum {
		all = asSeenAlone(all, st)
	}
	return snapshot{st, all}, err
}

// asSeenAlone is the state of a node without quorum, with what the log could not be told: which
// nodes are lost, and what this one has stopped or demoted.
func asSeenAlone(s *state.State, st *api.Status) *state.State {
	seen := *s
	seen.Nodes = maps.Clone(s.Nodes)
	for _, n := range st.Nodes {
		if old := s.Nodes[n.Name]; old != nil && old.Phase == state.PhaseMember && !n.Online && n.Unclean {
			lost := *old
			lost.Phase = state.PhaseLost
			seen.Nodes[n.Name] = &lost
		}
	}
	s = &seen
	self := s.Nodes[st.Cluster.Self]
	if self == nil {
		return s
	}
	roles := map[string]policy.Role{}
	for _, p := range st.Placement {
		if p.Node == self.Name {
			roles[p.Resource], roles[state.BaseName(p.Resource)] = p.Role, p.Role
		}
	}
	for name, h := range self.History {
		if h.Last == nil {
			continue
		}
		a := *h.Last
		a.HistoryID, a.ExpectedRC = name, 0
		switch last, _ := h.LastRecord(name); {
		case roles[name] == "" || roles[name] == policy.RoleStopped:
			a.Task = policy.TaskStop
		case roles[name] == policy.RoleUnpromoted && last.Operation == policy.TaskPromote:
			a.Task = policy.TaskDemote
		default:
			continue
		}
		s = state.Ended(s, self.Name, a, true, st.Time.UnixMilli())
	}
	return s
}

// input is what the cluster decides on.
func (v snapshot) input() policy.Input {
	return v.state.Input(v.Time, v.Cluster.Leader, v.Cluster.Quorum)
}

// nodeID is a member's number, as crm_node prints it, or the name of a node that never joined.
func nodeID(st *api.Status, name string) string {
	for _, m := range st.Cluster.Members {
		if m.Name == name && m.Number != 0 {
			return strconv.FormatUint(m.Number, 10)
		}
	}
	return name
}

// olderNames are the names that Pacemaker 2.1, and so every script, has for some options.
var olderNames = map[string]string{
	"fencing-enabled": "stonith-enabled", "fencing-action": "stonith-action", "fencing-timeout": "stonith-timeout",
	"fencing-max-attempts": "stonith-max-attempts", "fencing-watchdog-timeout": "stonith-watchdog-timeout", "fencing-reaction": "fence-reaction",
	"stop-removed-resources": "stop-orphan-resources", "cancel-removed-actions": "stop-orphan-actions",
}

// properties are the cluster's options that hold without a rule, under their older names, with
// those that Pacemaker sets by itself and those that agents have set.
func (v snapshot) properties() map[string]string {
	all := map[string]string{}
	for _, p := range static.Written(v.state.Config.Policy.Options) {
		if value := state.Option(v.state.Config.Policy, p.Name); value != "" {
			all[p.Name] = value
		}
	}
	for name, older := range olderNames {
		if value, ok := all[name]; ok {
			all[older] = value
			delete(all, name)
		}
	}
	for name, value := range v.state.Attributes {
		if !drbd.IsFence(name) && (all[name] == "" || !optionName().MatchString(name)) { // an option counts as it is configured
			all[name] = value
		}
	}
	all["cluster-name"], all["cluster-infrastructure"], all["dc-version"] = v.Cluster.Name, stack, v.Version
	if _, set := all["maintenance-mode"]; set || v.Options.Maintenance {
		all["maintenance-mode"] = strconv.FormatBool(v.Options.Maintenance)
	}
	return all
}

// config is the configuration as Pacemaker would keep it: what operators and agents have set
// is part of it, and each name has one value.
func (v snapshot) config() *policy.Config {
	cfg := *v.state.Effective(v.Time)
	options := policy.NVSet{ID: "cib-bootstrap-options"}
	properties := v.properties()
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		options.Pairs = append(options.Pairs, policy.Pair{Name: name, Value: properties[name]})
	}
	ruled := slices.DeleteFunc(slices.Clone(cfg.Options), func(set policy.NVSet) bool { return len(set.Rules) == 0 })
	cfg.Options = append([]policy.NVSet{options}, ruled...)
	for i := range cfg.Nodes {
		n := &cfg.Nodes[i]
		n.ID, n.Attributes, n.Utilization = nodeID(v.Status, n.Name), folded(n.Name, n.Attributes), folded(n.Name, n.Utilization)
	}
	cfg.Resources = resourcesFolded(cfg.Resources)
	cfg.Constraints = slices.Concat(v.state.InForce().Constraints, v.manualRules(true), drbd.Constraints(&cfg, v.state.Attributes))
	return &cfg
}

// addLastingAttributes completes the nodes of the status, which have only those until the next boot.
func (v snapshot) addLastingAttributes() {
	for _, configured := range v.state.Effective(v.Time).Nodes {
		if i := slices.IndexFunc(v.Nodes, func(n api.Node) bool { return n.Name == configured.Name }); i >= 0 {
			all := map[string]string{}
			maps.Copy(all, static.Flat(configured.Attributes))
			maps.Copy(all, v.Nodes[i].Attributes)
			delete(all, "standby") // crm_mon shows it as the node's state
			v.Nodes[i].Attributes = all
		}
	}
}

// manualRules are the operators' bans and preferences, under the ids that scripts look for. A CIB needs
// their lifetimes, or loading it again would make them permanent.
func (v snapshot) manualRules(lifetimes bool) []policy.Constraint {
	var list []policy.Constraint
	taken := map[string]bool{}
	for _, r := range v.state.Settings.Rules {
		if !r.InForce(v.Time) {
			continue
		}
		id := "cli-prefer-" + r.Resource
		if strings.HasPrefix(r.Score, "-") {
			id = "cli-ban-" + r.Resource + "-on-" + r.Node
		} else if taken[id] {
			id += "-on-" + r.Node
		}
		taken[id] = true
		l := &policy.Location{ID: id, Resource: r.Resource, Node: r.Node, Score: r.Score, Role: "Started"}
		if lifetimes {
			r.Limit(l)
		}
		list = append(list, policy.Constraint{Location: l})
	}
	return list
}

func resourcesFolded(list []policy.Resource) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		r := &list[i]
		r.Meta, r.Utilization, r.Children = folded(r.ID, r.Meta), folded(r.ID, r.Utilization), resourcesFolded(r.Children)
	}
	return list
}

// folded writes what operators and agents have set of an object as ordinary values, in the place
// of those of the text. The state lays them over the text with the score INFINITY; a CIB with
// that score, loaded again, would make the text their equal.
func folded(owner string, sets []policy.NVSet) []policy.NVSet {
	var over []policy.Pair
	var out []policy.NVSet
	overridden := func(p policy.Pair) bool {
		return slices.ContainsFunc(over, func(o policy.Pair) bool { return o.Name == p.Name })
	}
	for _, id := range []string{"removed", owner + "-settings", owner + "-lasting", owner + "-measured"} {
		laidOver := func(s policy.NVSet) bool { return s.ID == id && s.Score == "INFINITY" }
		if i := slices.IndexFunc(sets, laidOver); i >= 0 {
			over = append(over, slices.DeleteFunc(slices.Clone(sets[i].Pairs), overridden)...)
			sets = slices.DeleteFunc(slices.Clone(sets), laidOver)
		}
	}
	for _, set := range sets {
		set.Pairs = slices.DeleteFunc(slices.Clone(set.Pairs), overridden)
		if len(set.Pairs) > 0 || set.IDRef != "" {
			out = append(out, set)
		}
	}
	plain := slices.IndexFunc(out, func(s policy.NVSet) bool { return s.ID+s.IDRef+s.Score == "" && len(s.Rules) == 0 })
	switch {
	case len(over) == 0:
	case slices.ContainsFunc(out, func(s policy.NVSet) bool { return s.IDRef != "" }): // the shared set may have the same names
		out = append(out, policy.NVSet{Score: "INFINITY", Pairs: over})
	case plain < 0:
		out = slices.Insert(out, 0, policy.NVSet{Pairs: over})
	default:
		out[plain].Pairs = append(out[plain].Pairs, over...)
	}
	return out
}

// document is the CIB. Alerts and permissions are in it only if whole is set: they cost a reading
// of the configuration's text, which agents would pay at each monitor.
func (v snapshot) document(whole bool) (*element, error) {
	doc := &cib.Document{}
	if whole {
		opt := config.Options{NoLints: true, ACLsWork: true, KnownNodes: slices.Sorted(maps.Keys(v.state.Nodes))}
		if d, found := config.Decode((&api.Configuration{Documents: v.state.Config.Documents}).Set(), opt); !found.HasErrors() {
			doc = cib.FromDecoded(d)
		}
	}
	doc.Config, doc.Status = v.config(), v.state.Status(v.Cluster.Leader, v.Cluster.Quorum)
	doc.Status.DC = nodeID(v.Status, v.Cluster.Leader)
	for i := range doc.Status.Nodes {
		doc.Status.Nodes[i].ID = nodeID(v.Status, doc.Status.Nodes[i].Name)
	}
	var text bytes.Buffer
	if err := doc.ExportWithStatus(&text); err != nil {
		return nil, err
	}
	root := &element{}
	if err := xml.Unmarshal(text.Bytes(), root); err != nil {
		return nil, fmt.Errorf("cannot convert the configuration to XML: %w", err)
	}
	root.set("epoch", v.Config.Version).set("num_updates", v.Index).set("have-quorum", digit(v.Cluster.Quorum))
	if !v.Config.At.IsZero() {
		root.set("cib-last-written", clock(v.Config.At)).optional("update-user", v.Config.Author)
	}
	return root, nil
}
