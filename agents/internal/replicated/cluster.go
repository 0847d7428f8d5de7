package replicated

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
)

// Cluster is what an agent asks of the cluster, and tells it.
type Cluster interface {
	// Nodes are the members, with the addresses at which they reach each other.
	Nodes() []Node
	// Attribute returns this node's view of a node attribute, which lasts until that node's next boot. Without a node it
	// returns a permanent cluster attribute. "" means unset.
	Attribute(node, name string) string
	// SetAttribute returns when the log has it. "" removes it.
	SetAttribute(ctx context.Context, node, name, value string) error
}

// Node is a member of the cluster.
type Node struct {
	Name    string
	Address string
	Online  bool
}

// Find is a member that can be reached, by its name.
func Find(c Cluster, name string) (Node, bool) {
	nodes := c.Nodes()
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.Name == name })
	if i < 0 || nodes[i].Address == "" {
		return Node{}, false
	}
	return nodes[i], true
}

// CheckFirst refuses a parameter first that names no member. It accepts any name while no members are known.
func CheckFirst(c Cluster, first string) error {
	nodes := c.Nodes()
	if first == "" || len(nodes) == 0 || slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == first }) {
		return nil
	}
	return Says(agents.ErrInstalled, "parameter first: there is no node %s", first)
}

// Mention sets an attribute. An unchanged value costs no log entry.
func Mention(ctx context.Context, c Cluster, node, name, value string) error {
	if c.Attribute(node, name) == value {
		return nil
	}
	return c.SetAttribute(ctx, node, name, value)
}
