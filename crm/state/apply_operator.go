package state

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// setConfig replaces the configuration.
//
// Invariant: it is made on the version in force, so nobody's change is lost
// without being seen.
func (t *transition) setConfig(c *SetConfig) *Refusal {
	cur := t.s.Config
	if c.Base != cur.Version {
		return refuse(Stale, "the configuration was made on version %d, but version %d by %s is in force",
			c.Base, cur.Version, orSomebody(cur.Author))
	}
	if c.Policy == nil {
		return refuse(Invalid, "the configuration has no decoded form")
	}
	if cur.Version > 0 {
		t.s.Versions = bounded(t.s.Versions, keepVersions, Version{
			Version: cur.Version, Documents: cur.Documents, Author: cur.Author, Comment: cur.Comment, At: cur.At,
		})
	}
	t.reconsider(cur.Policy, c.Policy)
	t.forgetChangedDevices(cur.Policy, c.Policy)
	t.s.Config = Config{
		Version: cur.Version + 1, Documents: c.Documents, Policy: c.Policy, Cluster: c.Cluster,
		Author: t.c.By, Comment: c.Comment, At: t.c.At,
	}
	removing := len(t.s.Removed) > 0
	t.keepRemains(c.Remains)
	t.noteInterrupted(removing)
	before := &State{Config: cur, Settings: t.s.Settings}
	t.endSettings(c.Ends)
	t.keepHeld(c, before)
	t.s.Attributes = withRenamed(t.s.Attributes, c.RenamedAttributes)
	t.noteUntried(c.Untried)
	t.forgetUnfencingErrors()
	// From here on every decision made before is out of date for the configuration's
	// sake, so the older reasons can go: names of long gone resources do not pile up.
	t.s.Changed = map[string]uint64{"nodes": t.s.Changed["nodes"]}
	t.once("changed")
	t.touch("config")
	t.audit("configuration version %d: %s", cur.Version+1, orText(c.Comment, "no comment"))
	for _, name := range c.Unproven {
		if n := t.s.Nodes[name]; n != nil && n.Proven.At != 0 {
			t.node(name).Proven = FenceProof{}
		}
	}
	for _, name := range c.Again {
		_ = t.cleanup(&Cleanup{Resource: name, Look: true}) // it may have no history any more
	}
	return nil
}

// endSettings ends what operators asked of resources that are gone: a later one of the
// same name begins with nothing.
func (t *transition) endSettings(gone []string) {
	for _, name := range gone {
		if _, set := t.s.Settings.Resources[name]; set {
			t.s.Settings.Resources = clone(t.s.Settings.Resources)
			delete(t.s.Settings.Resources, name)
			t.audit("resource %s is gone, and with it what was asked of it", name)
		}
		if _, set := t.s.Needs[name]; set {
			t.s.Needs = clone(t.s.Needs)
			delete(t.s.Needs, name)
		}
		t.clearRules(&ClearRules{Resource: name})
		if !t.s.isRemoving(name) { // until it stops, it goes by its drains and weights
			t.endServers(name)
		}
	}
}

func orSomebody(s string) string { return orText(s, "somebody") }

func orText(s, other string) string {
	if s == "" {
		return other
	}
	return s
}

func (t *transition) setNode(c *SetNode) *Refusal {
	r, one := t.setOneNode(c), *c
	for rest := c.Also; r == nil && rest != ""; r = t.setOneNode(&one) {
		one.Node, rest, _ = strings.Cut(rest, ",")
	}
	return r
}

func (t *transition) setOneNode(c *SetNode) *Refusal {
	if !t.knownNode(c.Node) {
		return refuse(NoSuch, "there is no node %s", c.Node)
	}
	set := t.s.Settings.Nodes[c.Node]
	var said []string
	for _, f := range []struct {
		name string
		to   *bool
		at   *bool
	}{{"standby", c.Standby, &set.Standby}, {"standby until reboot", c.StandbyReboot, &set.StandbyReboot}, {"maintenance", c.Maintenance, &set.Maintenance}} {
		if f.to != nil && *f.to != *f.at {
			*f.at = *f.to
			said = append(said, f.name+onOff(*f.to))
		}
	}
	if len(said) == 0 && c.Standby != nil && set.Quarantine != "" {
		said = []string{"standby on, until a person ends it"} // the cluster may end a quarantine by itself
	}
	if len(said) == 0 {
		return nil
	}
	set.By, set.At = t.c.By, t.c.At
	if c.Standby != nil {
		set.Quarantine = "" // an explicit standby setting replaces the quarantine
	}
	t.setting(c.Node, set)
	t.touch("nodes")
	t.audit("node %s: %s", c.Node, strings.Join(said, ", "))
	return nil
}

func (t *transition) setCluster(c *SetCluster) *Refusal {
	if c.Maintenance == nil || *c.Maintenance == t.s.Settings.Cluster.Maintenance {
		return nil
	}
	t.s.Settings.Cluster = ClusterSetting{}
	if *c.Maintenance {
		t.s.Settings.Cluster = ClusterSetting{Maintenance: true, By: t.c.By, At: t.c.At}
	}
	t.touch("config")
	t.audit("the cluster: maintenance%s", onOff(*c.Maintenance))
	return nil
}

// setting replaces a node's settings, and removes the entry if none is left.
func (t *transition) setting(node string, set NodeSetting) {
	t.s.Settings.Nodes = clone(t.s.Settings.Nodes)
	if set.Standby || set.StandbyReboot || set.Maintenance {
		t.s.Settings.Nodes[node] = set
	} else {
		delete(t.s.Settings.Nodes, node)
	}
}

func onOff(b bool) string {
	if b {
		return " on"
	}
	return " off"
}

func (t *transition) knownNode(name string) bool {
	return t.s.Nodes[name] != nil || slices.ContainsFunc(t.s.Config.Policy.Nodes, func(n policy.Node) bool { return n.Name == name })
}

func (t *transition) setAttribute(c *SetAttribute) *Refusal {
	if c.Name == "" {
		return refuse(Invalid, "the attribute has no name")
	}
	if c.Utilization {
		return t.setUtilization(c)
	}
	if c.Node == "" {
		t.s.Attributes = withAttribute(t.s.Attributes, c)
		return nil
	}
	n := t.s.Nodes[c.Node]
	if n == nil {
		return refuse(NoSuch, "there is no node %s", c.Node)
	}
	at := n.Attributes
	if c.Lasting {
		at = n.Lasting
	}
	if old, ok := at[c.Name]; ok == !c.Delete && old == c.Value {
		return nil
	}
	n = t.node(c.Node)
	if c.Lasting {
		n.Lasting = withAttribute(n.Lasting, c)
	} else {
		n.Attributes = withAttribute(n.Attributes, c)
	}
	t.touch("nodes")
	return nil
}

// withAttribute is a copy of some attributes with one more, or one less.
func withAttribute(all map[string]string, c *SetAttribute) map[string]string {
	all = clone(all)
	if c.Delete {
		delete(all, c.Name)
	} else {
		all[c.Name] = c.Value
	}
	return all
}

func (t *transition) setResource(c *SetResource) *Refusal {
	if FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	set := t.s.Settings.Resources[c.Resource]
	var said []string
	for _, f := range []struct {
		name string
		to   *string
		at   *string
	}{{"target-role", c.TargetRole, &set.TargetRole}, {"maintenance", c.Maintenance, &set.Maintenance}, {"is-managed", c.Managed, &set.Managed}} {
		if f.to != nil && *f.to != *f.at {
			*f.at = *f.to
			said = append(said, f.name+"="+orText(*f.to, "as configured"))
		}
	}
	if len(said) == 0 {
		return nil
	}
	set.By, set.At = t.c.By, t.c.At
	t.s.Settings.Resources = clone(t.s.Settings.Resources)
	if set.TargetRole == "" && set.Maintenance == "" && set.Managed == "" {
		delete(t.s.Settings.Resources, c.Resource)
	} else {
		t.s.Settings.Resources[c.Resource] = set
	}
	t.touch("config")
	t.audit("resource %s: %s", c.Resource, strings.Join(said, ", "))
	return nil
}

func (t *transition) addRule(r ManualRule) *Refusal {
	switch {
	case r.ID == "" || r.Score == "":
		return refuse(Invalid, "a manual rule needs id and score")
	case FindResource(t.s.Config.Policy, r.Resource) == nil:
		return refuse(NoSuch, "there is no resource %s", r.Resource)
	case !t.knownNode(r.Node):
		return refuse(NoSuch, "there is no node %s", r.Node)
	}
	r.By, r.At = t.c.By, t.c.At
	rules := slices.DeleteFunc(slices.Clone(t.s.Settings.Rules), func(o ManualRule) bool {
		return o.ID == r.ID || o.Expires != 0 && o.Expires < t.c.At/1000
	})
	t.s.Settings.Rules = append(rules, r)
	t.touch("config")
	t.audit("manual rule %s: %s on %s, score %s", r.ID, r.Resource, r.Node, r.Score)
	return nil
}

func (t *transition) clearRules(c *ClearRules) *Refusal {
	kept := slices.DeleteFunc(slices.Clone(t.s.Settings.Rules), func(r ManualRule) bool {
		return (c.ID == "" || r.ID == c.ID) && (c.Resource == "" || r.Resource == c.Resource)
	})
	cleared := len(t.s.Settings.Rules) - len(kept)
	if _, ok := t.s.Settings.Moves[c.Resource]; ok && c.ID == "" {
		t.s.Settings.Moves = clone(t.s.Settings.Moves)
		delete(t.s.Settings.Moves, c.Resource)
		cleared++
	}
	if cleared == 0 {
		return nil
	}
	t.s.Settings.Rules = kept
	t.touch("config")
	t.audit("manual rules of %s removed: %d", orText(c.Resource, c.ID), cleared)
	return nil
}

// Pins says whether a rule holds a resource on its node as strongly as a move draws it away.
func (r ManualRule) Pins(resource string) bool {
	return r.Resource == resource && r.Score == "INFINITY"
}

func (t *transition) startMove(m Move) *Refusal {
	switch {
	case FindResource(t.s.Config.Policy, m.Resource) == nil:
		return refuse(NoSuch, "there is no resource %s", m.Resource)
	case !t.knownNode(m.Node):
		return refuse(NoSuch, "there is no node %s", m.Node)
	}
	if m.Replaces {
		t.s.Settings.Rules = slices.DeleteFunc(slices.Clone(t.s.Settings.Rules), func(r ManualRule) bool { return r.Pins(m.Resource) && r.Expires != 0 })
	}
	m.By, m.At, m.Replaces = t.c.By, t.c.At, false
	t.s.Settings.Moves = clone(t.s.Settings.Moves)
	t.s.Settings.Moves[m.Resource] = m
	t.touch("config")
	t.audit("move %s to %s", m.Resource, m.Node)
	return nil
}

func (t *transition) endMove(e *EndMove) *Refusal {
	m, ok := t.s.Settings.Moves[e.Resource]
	if !ok || m.At != e.At {
		return nil
	}
	t.s.Settings.Moves = clone(t.s.Settings.Moves)
	delete(t.s.Settings.Moves, e.Resource)
	if e.Holds {
		m.Holds, m.Returns, m.Until = true, false, 0
		t.s.Settings.Moves[e.Resource] = m
	}
	t.touch("config")
	return nil
}

// cleanup resets failure counts and failed results. What is active stays known
// to be active: the status never shows a running resource as stopped.
func (t *transition) cleanup(c *Cleanup) *Refusal {
	if c.Resource != "" && !t.anyHistory(c.Resource) && FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	if c.Node != "" && !t.knownNode(c.Node) {
		return refuse(NoSuch, "there is no node %s", c.Node)
	}
	members := Descendants(FindResource(t.s.Config.Policy, c.Resource))
	meant := func(rsc string) bool { return c.Resource == "" || rsc == c.Resource || members[BaseName(rsc)] }
	did := false
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if c.Node != "" && name != c.Node {
			continue
		}
		if c.Look {
			t.forgetFlaps(name, meant)
		}
		for _, rsc := range mapkeys.Sorted(t.s.Nodes[name].History) {
			if meant(rsc) {
				did = t.cleanOne(name, rsc, c) || did
			}
		}
	}
	if !did && t.c.Term != 0 {
		return refuse(Stale, "cleanup of %s on %s: there is nothing to clean up", c.Resource, c.Node) // a controller must not go on asking
	}
	t.forgetCauses(c.Resource)
	t.audit("cleanup of %s on %s", orText(c.Resource, "all resources"), orText(c.Node, "all nodes"))
	return nil
}

func (t *transition) anyHistory(rsc string) bool {
	for _, n := range t.s.Nodes {
		if n.History[rsc] != nil {
			return true
		}
	}
	return false
}

func (t *transition) cleanOne(node, rsc string, c *Cleanup) bool {
	n := t.node(node)
	if c.Regained {
		t.countFlap(n, rsc, c.Operation)
	}
	// A lost node cannot be probed again. Without the record of a stop there, no start elsewhere is safe.
	keeps := c.Look && n.Phase == PhaseLost && n.History[rsc].stoppedForCertain(rsc)
	if c.Forget && !keeps && !(c.Look && n.History[rsc].Last != nil) {
		t.dropHistory(n, rsc)
		return true
	}
	if !t.dropFailures(n, rsc, c.Operation) && !anyFailed(n.History[rsc]) && !c.Forget {
		return false
	}
	h := *n.History[rsc]
	h.Records = map[string]policy.OpRecord{}
	noticed := false
	for id, r := range n.History[rsc].Records {
		if !failed(r) || c.Operation != "" && c.Operation != opKey(r) {
			h.Records[id] = r
		} else if r.Operation == Noticed && !(c.Look && IsLastFailure(id)) { // a last failure alone was recovered from
			noticed = true
		}
	}
	if _, kept := h.Records[lastFailureID(rsc)]; !kept {
		h.reloadAgain(rsc, n.History[rsc].Records[lastFailureID(rsc)])
	}
	h.Look = c.Look && h.Last != nil
	switch {
	case keeps && !h.stoppedForCertain(rsc): // the failed probe is all that says so
	case !keeps && (len(h.Records) == 0 || noticed || c.Look && !h.Look):
		// Drop the history so that the resource is probed. It held only failures, or a watch's
		// report that will not be repeated, or a probe of a stopped resource was requested.
		delete(n.History, rsc)
	default:
		n.History[rsc] = &h
	}
	t.touch("rsc:" + rsc)
	return true
}

func anyFailed(h *ResourceHistory) bool {
	for _, r := range h.Records {
		if failed(r) {
			return true
		}
	}
	return false
}

func opKey(r policy.OpRecord) string {
	_, op, _ := strings.Cut(r.Key, "_"+r.Operation)
	return r.Operation + op
}

// BaseName drops an instance number: "db:0" is an instance of "db".
func BaseName(rsc string) string {
	base, _, _ := strings.Cut(rsc, ":")
	return base
}

// FindResource finds a configured resource of any kind by name, or nil.
func FindResource(c *policy.Config, name string) *policy.Resource {
	return findIn(c.Resources, name)
}

func findIn(list []policy.Resource, name string) *policy.Resource {
	for i := range list {
		if list[i].ID == name {
			return &list[i]
		}
		if r := findIn(list[i].Children, name); r != nil {
			return r
		}
	}
	return nil
}

// Descendants are the names of a resource and of all that it consists of.
func Descendants(r *policy.Resource) map[string]bool {
	all := map[string]bool{}
	var walk func(*policy.Resource)
	walk = func(r *policy.Resource) {
		all[r.ID] = true
		for i := range r.Children {
			walk(&r.Children[i])
		}
	}
	if r != nil {
		walk(r)
	}
	return all
}
