package state

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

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
	var said, changed []string
	for _, f := range []struct {
		name, key string
		to        *bool
		at        *bool
	}{{"standby", "standby", c.Standby, &set.Standby}, {"standby until reboot", "standby", c.StandbyReboot, &set.StandbyReboot}, {"maintenance", "maintenance", c.Maintenance, &set.Maintenance}} {
		if f.to != nil && *f.to != *f.at {
			*f.at = *f.to
			said, changed = append(said, f.name+onOff(*f.to)), append(changed, f.key+"="+strconv.FormatBool(*f.to))
		}
	}
	if len(said) == 0 && c.Standby != nil && (set.Quarantine != "" || *c.Standby && t.s.Roll.Holds(c.Node)) {
		said, changed = []string{"standby on, until a person ends it"}, []string{"standby=true"} // the cluster may end the others by itself
	}
	if len(said) == 0 {
		return nil
	}
	set.By, set.At = t.c.By, t.c.clusterTime()
	if c.Standby != nil {
		set.Quarantine = "" // an explicit standby setting replaces the quarantine
		if t.s.Roll.Holds(c.Node) {
			t.roll().Turn(c.Node).Holds = false
		}
	}
	t.setting(c.Node, set)
	t.touch("nodes")
	t.audit(AuditRecord{Action: AuditSetting, Node: c.Node, Settings: strings.Join(changed, ",")}, "node %s: %s", c.Node, strings.Join(said, ", "))
	return nil
}

func (t *transition) setCluster(c *SetCluster) *Refusal {
	if c.Maintenance == nil || *c.Maintenance == t.s.Settings.Cluster.Maintenance {
		return nil
	}
	t.s.Settings.Cluster = ClusterSetting{}
	if *c.Maintenance {
		t.s.Settings.Cluster = ClusterSetting{Maintenance: true, By: t.c.By, At: t.c.clusterTime()}
	}
	t.touch("config")
	t.audit(AuditRecord{Action: AuditSetting, Settings: "maintenance=" + strconv.FormatBool(*c.Maintenance)}, "the cluster: maintenance%s", onOff(*c.Maintenance))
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

func (t *transition) setResource(c *SetResource) *Refusal {
	if tree.FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	set := t.s.Settings.Resources[c.Resource]
	var said, changed []string
	for _, f := range []struct {
		name string
		to   *string
		at   *string
	}{{"target-role", c.TargetRole, &set.TargetRole}, {"maintenance", c.Maintenance, &set.Maintenance}, {"is-managed", c.Managed, &set.Managed}} {
		if f.to != nil && *f.to != *f.at {
			*f.at = *f.to
			said, changed = append(said, f.name+"="+cmp.Or(*f.to, "as configured")), append(changed, f.name+"="+*f.to)
		}
	}
	if len(said) == 0 {
		return nil
	}
	set.By, set.At = t.c.By, t.c.clusterTime()
	t.s.Settings.Resources = clone(t.s.Settings.Resources)
	if set.TargetRole == "" && set.Maintenance == "" && set.Managed == "" {
		delete(t.s.Settings.Resources, c.Resource)
	} else {
		t.s.Settings.Resources[c.Resource] = set
	}
	t.touch("config")
	t.audit(AuditRecord{Action: AuditSetting, Resource: c.Resource, Settings: strings.Join(changed, ",")}, "resource %s: %s", c.Resource, strings.Join(said, ", "))
	return nil
}

func (t *transition) addRule(c *ManualRule) *Refusal {
	r := *c
	switch {
	case r.ID == "" || r.Score == "":
		return refuse(Invalid, "a manual location rule requires an id and a score")
	case tree.FindResource(t.s.Config.Policy, r.Resource) == nil:
		return refuse(NoSuch, "there is no resource %s", r.Resource)
	case !t.knownNode(r.Node):
		return refuse(NoSuch, "there is no node %s", r.Node)
	}
	r.By, r.At = t.c.By, t.c.clusterTime()
	rules := slices.DeleteFunc(slices.Clone(t.s.Settings.Rules), func(o ManualRule) bool {
		return o.ID == r.ID || o.Expires != 0 && o.Expires < t.c.clusterTime()/1000
	})
	t.s.Settings.Rules = append(rules, r)
	t.touch("config")
	t.audit(AuditRecord{Node: r.Node, Resource: r.Resource}, "manual rule %s: %s on %s, score %s", r.ID, r.Resource, r.Node, r.Score)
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
	t.audit(AuditRecord{Resource: c.Resource}, "manual rules of %s removed: %d", cmp.Or(c.Resource, c.ID), cleared)
	return nil
}

// InForce says whether a rule has not yet run out.
func (r ManualRule) InForce(now time.Time) bool { return r.Expires == 0 || r.Expires > now.Unix() }

// Pins says whether a rule holds a resource on its node as strongly as a move draws it away.
func (r ManualRule) Pins(resource string) bool {
	return r.Resource == resource && r.Score == "INFINITY"
}

func (t *transition) startMove(c *Move) *Refusal {
	m := *c
	switch {
	case tree.FindResource(t.s.Config.Policy, m.Resource) == nil:
		return refuse(NoSuch, "there is no resource %s", m.Resource)
	case !t.knownNode(m.Node):
		return refuse(NoSuch, "there is no node %s", m.Node)
	}
	if m.Replaces {
		t.s.Settings.Rules = slices.DeleteFunc(slices.Clone(t.s.Settings.Rules), func(r ManualRule) bool { return r.Pins(m.Resource) && r.Expires != 0 })
	}
	m.By, m.At, m.Replaces = t.c.By, t.c.clusterTime(), false
	t.s.Settings.Moves = clone(t.s.Settings.Moves)
	t.s.Settings.Moves[m.Resource] = m
	t.touch("config")
	t.audit(AuditRecord{Node: m.Node, Resource: m.Resource}, "move %s to %s", m.Resource, m.Node)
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

// SetNode changes what an operator asked of a node. Nil fields stay.
type SetNode struct {
	Node          string `json:"node"`
	Standby       *bool  `json:"standby,omitempty"`
	StandbyReboot *bool  `json:"standby-until-reboot,omitempty"`
	Maintenance   *bool  `json:"maintenance,omitempty"`

	// Also are further nodes, separated by commas, that change in the same entry. Not a slice, so
	// that SetNode stays comparable.
	Also string `json:"also,omitempty"`
}

// SetCluster changes what an operator asked of the whole cluster. Nil fields stay.
type SetCluster struct {
	Maintenance *bool `json:"maintenance,omitempty"`
}

// SetResource changes what an operator asked of a resource. Nil fields stay; an empty text
// returns to the configured value.
type SetResource struct {
	Resource    string  `json:"resource"`
	TargetRole  *string `json:"target-role,omitempty"`
	Maintenance *string `json:"maintenance,omitempty"`
	Managed     *string `json:"is-managed,omitempty"`
}

// ClearRules removes an operator's manual rules and moves of a resource.
type ClearRules struct {
	Resource string `json:"resource,omitempty"`
	ID       string `json:"id,omitempty"`
}

// EndMove ends a move that has arrived or run out.
type EndMove struct {
	Resource string `json:"resource"`
	At       int64  `json:"at"` // of the move that is meant

	// Holds has the move go on as a hold; see [Move.Holds].
	Holds bool `json:"holds,omitempty"`
}

func (r ResourceSetting) stops() bool { return r.TargetRole == string(policy.RoleStopped) }

func (r ResourceSetting) leavesAlone() bool { return r.Maintenance == "true" || r.Managed == "false" }
