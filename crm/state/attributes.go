package state

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func (t *transition) setAttribute(c *SetAttribute) *Refusal {
	if c.Name == "" {
		return refuse(Invalid, "the attribute has no name")
	}
	if c.Utilization {
		return t.setUtilization(c)
	}
	if c.Claim {
		return t.claim(c)
	}
	if c.Node == "" {
		// Invariant: a paused primary that resumes after its fencing cannot replace its successor's record.
		if by := t.s.Nodes[t.c.By]; t.c.Log >= 11 && by != nil && by.Fenced {
			return refuse(Conflict, "%s was fenced, so it cannot change %s", by.Name, c.Name)
		}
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

// claim sets or removes a cluster attribute on which placement depends.
//
// Invariant: of two nodes that each claim to have the only current data, only the first succeeds.
func (t *transition) claim(c *SetAttribute) *Refusal {
	if old, taken := t.s.Attributes[c.Name]; taken && !c.Delete && old != c.Value {
		return refuse(Conflict, "%s is already set to %s", c.Name, old)
	}
	t.s.Attributes = withAttribute(t.s.Attributes, c)
	t.touch("config")
	t.audit(AuditRecord{}, "%s%s", c.Name, onOff(!c.Delete))
	return nil
}

// RenameAttribute gives a transient attribute another name on all nodes that have it. No decision sees only some of them changed.
type RenameAttribute struct {
	From string `json:"from"`
	To   string `json:"to"`
}

func (t *transition) renameAttribute(c *RenameAttribute) *Refusal {
	if c.From == "" || c.To == "" {
		return refuse(Invalid, "the attribute has no name")
	}
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if value, has := t.s.Nodes[name].Attributes[c.From]; has {
			n := t.node(name)
			n.Attributes = withAttribute(n.Attributes, &SetAttribute{Name: c.From, Delete: true})
			n.Attributes[c.To] = value
			t.touch("nodes")
		}
	}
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

// SetAttribute sets an attribute of a node, or, without a node, one of the
// cluster; with Delete it is removed. A node's attribute ends with its boot unless
// it is Lasting; the cluster's always last.
type SetAttribute struct {
	Node    string `json:"node"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Delete  bool   `json:"delete,omitempty"`
	Lasting bool   `json:"lasting,omitempty"`

	// Utilization: it is not an attribute but how much the node has of something, or, with
	// Resource instead of Node, how much that resource needs of it.
	Utilization bool   `json:"utilization,omitempty"`
	Resource    string `json:"resource,omitempty"`

	// Claim marks a cluster attribute that must be removed before it can get another value.
	Claim bool `json:"claim,omitempty"`
}

// setUtilization keeps what an agent has measured. It lies over the configuration, and lasts
// until an agent says something else or the resource is gone. No backup has it: the agents
// measure again.
func (t *transition) setUtilization(c *SetAttribute) *Refusal {
	if amount, err := strconv.Atoi(c.Value); !c.Delete && (err != nil || amount < 0) {
		return refuse(Invalid, "%s = %q is not a valid amount: use a whole number", c.Name, c.Value)
	}
	if c.Node != "" {
		if t.s.Nodes[c.Node] == nil {
			return refuse(NoSuch, "there is no node %s", c.Node)
		}
		n := t.node(c.Node)
		n.Provides = withAttribute(n.Provides, c)
		t.touch("nodes")
		return nil
	}
	if tree.FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	t.s.Needs = clone(t.s.Needs)
	t.s.Needs[c.Resource] = withAttribute(t.s.Needs[c.Resource], c)
	if len(t.s.Needs[c.Resource]) == 0 {
		delete(t.s.Needs, c.Resource)
	}
	t.touch("config")
	return nil
}

// measured lays what agents have measured over a configured utilization.
func measured(name string, amounts map[string]string, configured []policy.NVSet) []policy.NVSet {
	if len(amounts) == 0 {
		return configured
	}
	set := policy.NVSet{ID: name + "-measured"}
	for _, what := range mapkeys.Sorted(amounts) {
		set.Pairs = append(set.Pairs, policy.Pair{Name: what, Value: amounts[what]})
	}
	return tree.Overlay(set, configured)
}
