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

// isFullMember reports whether the node is neither a remote, guest or bundle node, nor a member of [KindRemote].
func (n *node) isFullMember() bool {
	return !n.remote && (n.cfg == nil || !n.cfg.IsRemote())
}

// excludes reports whether the node can never run the agent of a resource, not even for a probe. A resource that
// starts a guest node also needs a full member, but a remote node is still probed for it; see launcherInternal.
func (n *node) excludes(r *resource) bool {
	return (r.fenceDevice || r.connection) && !n.isFullMember()
}
