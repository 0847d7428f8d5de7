package state

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// SetFaults replaces what a node reports of itself.
type SetFaults struct {
	Node   string     `json:"node"`
	Seen   uint64     `json:"seen"` // the index of the state in which the node found them
	Faults fault.List `json:"faults,omitempty"`
}

// FaultReport is the latest [SetFaults] of a node in this boot.
type FaultReport struct {
	Index  uint64     `json:"index"`
	Faults fault.List `json:"faults,omitempty"`
}

// setFaults also removes the attributes in which the node told its faults before log format 9.
//
// Invariant: a report that was delayed does not replace a later one, nor count for a later daemon.
func (t *transition) setFaults(c *SetFaults) *Refusal {
	switch n := t.s.Nodes[c.Node]; {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", c.Node)
	case c.Seen < max(n.Joined, n.Report.Index):
		return refuse(Stale, "outdated fault report: node %s has rejoined or sent a newer report since log index %d", c.Node, c.Seen)
	}
	n := t.node(c.Node)
	n.Report = FaultReport{Index: t.s.Index, Faults: c.Faults}
	for _, name := range fault.Attributes {
		delete(n.Attributes, name)
	}
	t.touch("nodes")
	return nil
}

// Faults returns what the node reports of itself, in any log format. The caller must not change the list.
func (n *Node) Faults() fault.List {
	if old := fault.FromAttributes(n.Attributes); len(old) > 0 {
		return slices.Concat(n.Report.Faults, old)
	}
	return n.Report.Faults
}

// DiskIsFull reports whether the node writes its log into reserved space.
func (n *Node) DiskIsFull() bool { return len(n.Report.Faults.Of(fault.NoSpace)) > 0 }

// ReportFaults returns the commands by which a node makes these its faults, in a log of the given format.
// There are none if the state has them already.
func (s *State) ReportFaults(node string, faults fault.List, format uint64) (out []Command) {
	n, typed := s.Nodes[node], Command{SetFaults: &SetFaults{Node: node, Seen: s.Index, Faults: faults}}
	if typed.TooNew(format) == nil {
		if slices.Equal(n.Report.Faults, faults) && len(fault.FromAttributes(n.Attributes)) == 0 {
			return nil
		}
		return []Command{typed}
	}
	values := faults.AsAttributes()
	for _, name := range fault.Attributes {
		if value := values[name]; n.Attributes[name] != value {
			out = append(out, Command{SetAttribute: &SetAttribute{Node: node, Name: name, Value: value, Delete: value == ""}})
		}
	}
	return out
}

// The attributes in which a node tells its faults before log format 9.
//
// Deprecated: Use [Node.Faults].
const (
	ObjectionsAttribute = fault.ObjectionsAttribute
	SilentAttribute     = fault.SilentAttribute
	StraysAttribute     = fault.StraysAttribute
	AsideAttribute      = fault.AsideAttribute
)

// Objection is a fault that keeps a node's kernel from balancing as configured.
type Objection = fault.Objection

// Objections are those that a member reports.
func (n *Node) Objections() []Objection {
	if n.Phase != PhaseMember {
		return nil
	}
	return n.Faults().Objections()
}

// SilentServers are the addresses of a virtual server's servers that answer no client of this director.
func (n *Node) SilentServers(resource string) []string {
	return n.Faults().Of(fault.SilentServer).About(resource).Objects()
}

// Strays returns the copies that a node reports and the history does not know of: by primitive, how to stop them.
func (n *Node) Strays() map[string]string { return n.unknownUses(fault.Stray) }

// MountedAside returns, by primitive, the directory on which the node has its disk mounted outside the cluster.
func (n *Node) MountedAside() map[string]string { return n.unknownUses(fault.MountedAside) }

// ReportsAside reports whether the node tells of such a mount, whatever its history says.
func (n *Node) ReportsAside(primitive string) bool {
	return len(n.Faults().Of(fault.MountedAside).About(primitive)) > 0
}

func (n *Node) unknownUses(code finding.Code) (out map[string]string) {
	for _, f := range n.Faults().Of(code) {
		if n.Phase == PhaseDown || n.MayRun(f.Resource) {
			continue
		}
		if out == nil {
			out = map[string]string{}
		}
		out[f.Resource] = cmp.Or(f.Object, f.Text)
	}
	return out
}
