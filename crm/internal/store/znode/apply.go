package znode

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Env is what the store around the tree says at the place of an operation in the log.
type Env struct {
	At     int64 // Unix milliseconds
	Room   int64 // bytes by which the tree may grow
	Closed bool  // no session begins
	SASL   bool  // the log format allows ACLs with the scheme sasl
	// Dead says whether a boot of a node is certainly over.
	Dead func(node string, boot uint64) bool

	Shares bool // sessions are limited for each client address
}

// Step is what has led to a tree.
type Step struct {
	Tree   *Tree
	Op     *Op // nil if the cluster or a load has caused it
	Reply  zkwire.Reply
	Events []Event
	Ended  []int64 // sessions
	Jump   bool    // the tree comes from a snapshot, and nobody knows what has changed
}

// Event is a change that watches may want to hear of.
type Event struct {
	Type zkwire.Event
	Path string
	ACL  []zkwire.ACL // of that znode, which says who may hear
}

// change makes a step. All that it writes gets one zxid.
type change struct {
	Step
	before *Tree
	env    Env
	who    Who
}

func (t *Tree) begin(env Env) *change {
	return &change{Step: Step{Tree: t.successor()}, before: t, env: env}
}

// zxid is that of this change. Asking for it uses it up.
func (c *change) zxid() int64 {
	c.Tree.Zxid = max(c.Tree.Zxid, c.before.Zxid+1)
	return c.Tree.Zxid
}

// undo makes the step one without effect.
func (c *change) undo() { c.Tree, c.Events = c.before, nil }

func (c *change) tell(what zkwire.Event, n *Node) {
	c.Events = append(c.Events, Event{what, n.Path, n.ACL})
}

// Apply carries out an operation. If its reply is an error, nothing has changed.
func (t *Tree) Apply(op *Op, env Env) Step {
	c := t.begin(env)
	var err zkwire.Code
	switch c.Op, c.who = op, op.Who; op.Kind {
	case Open:
		err = c.open(op.Session)
	case Attach:
		err = c.attach(op.Session)
	case Renew:
		if err = t.connected(op.Session); err == zkwire.OK {
			c.stamp(*t.Session(op.ID))
		}
	case Write:
		err = c.request(op)
	case Expire:
		err = c.expire(op.Session)
	case Sweep:
		c.unlinkAll(t.Ephemerals(0))
	case Remove:
		err = c.remove(op.Path, op.Recursive)
	case Protect:
		err = c.protect(op)
	}
	if err != zkwire.OK {
		c.undo()
	}
	c.Reply.Err, c.Reply.Zxid = err, c.Tree.Zxid
	return c.Step
}

// unlink deletes a znode without children.
func (c *change) unlink(n *Node) {
	c.Tree.nodes.Delete(n)
	c.Tree.forget(n)
	c.tell(zkwire.Deleted, n)
	c.tell(zkwire.ChildrenChanged, c.Tree.change(Parent(n.Path), func(parent *Node) { parent.children, parent.Pzxid = parent.children-1, c.zxid() }))
}

func (c *change) unlinkAll(paths []string) {
	for _, path := range paths {
		c.unlink(c.Tree.Get(path))
	}
}

// subtree returns the paths of a znode and of its descendants, parents first.
func (t *Tree) subtree(n *Node) []string {
	paths := []string{n.Path}
	for below := range t.Below(n) {
		paths = append(paths, below.Path)
	}
	return paths
}

func (c *change) protect(op *Op) zkwire.Code {
	n, paths := c.Tree.Get(op.Path), []string{op.Path}
	if n == nil {
		return zkwire.NoNode
	} else if op.Recursive {
		paths = c.Tree.subtree(n)
	}
	c.zxid()
	for _, path := range paths {
		if path == Root || !slices.Contains(builtIn[:], path) {
			c.Tree.change(path, func(n *Node) { n.ACL, n.Aversion = op.ACL, n.Aversion+1 })
			c.Reply.Number++
		}
	}
	switch {
	case c.Reply.Number == 0:
		return zkwire.BadArguments
	case c.Tree.bytes-c.before.bytes > max(0, c.env.Room):
		return zkwire.SystemError
	}
	return zkwire.OK
}

func (c *change) remove(path string, recursive bool) zkwire.Code {
	n := c.Tree.Get(path)
	switch {
	case n == nil:
		return zkwire.NoNode
	case slices.Contains(builtIn[:], n.Path):
		return zkwire.BadArguments
	case n.children > 0 && !recursive:
		return zkwire.NotEmpty
	}
	paths := c.Tree.subtree(n)
	slices.Reverse(paths)
	c.unlinkAll(paths)
	c.Reply.Number = int32(len(paths))
	return zkwire.OK
}
