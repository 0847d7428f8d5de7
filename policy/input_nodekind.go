package policy

import "slices"

// KindRemote is the [Node.Kind] of a member that takes the place of a Pacemaker Remote node. Rules see it
// as "#kind", and the node runs no fence device. Unlike a node whose Type is "remote", it has no connection
// resource: it joins, fails and is fenced like any member.
const KindRemote = "remote"

// IsRemote reports whether the node is of [KindRemote].
func (n Node) IsRemote() bool { return n.Kind == KindRemote }

// IsRemoteNode reports whether the configuration has a node of [KindRemote] with this name.
func (c *Config) IsRemoteNode(name string) bool {
	return c != nil && slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.IsRemote() && n.Name == name })
}

// excludes reports whether a resource can never run on a node of this kind.
func (n *node) excludes(r *resource) bool {
	return (r.fenceDevice || r.connection) && (n.remote || n.cfg != nil && n.cfg.IsRemote())
}
