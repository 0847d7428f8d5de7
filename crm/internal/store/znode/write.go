package znode

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Of several faults in a request, clients hear the one that ZooKeeper names. So the order of the checks counts.

func (c *change) request(op *Op) (err zkwire.Code) {
	var r zkwire.Request
	unreadable := zkwire.Decode(op.Frame, &r)
	switch err = c.before.connected(op.Session); {
	case err != zkwire.OK:
	case unreadable != nil:
		err = zkwire.MarshallingError
	case r.Type == zkwire.Multi:
		c.Reply.Steps = c.multi(r.Steps)
	default:
		c.Reply, err = c.write(&r)
	}
	c.Reply.Xid, c.Reply.Type = r.Xid, r.Type
	return err
}

// multi carries out all steps or none. Each sees those before it.
func (c *change) multi(steps []zkwire.Request) []zkwire.Reply {
	replies := make([]zkwire.Reply, len(steps))
	for i, step := range steps {
		if step.Mode == zkwire.Container { // in a multi the mode says so, and otherwise the type
			step.Type = zkwire.CreateContainer
		} else if step.Type == zkwire.CreateContainer {
			step.Type = zkwire.Create2
		}
		var err zkwire.Code
		if replies[i], err = c.write(&step); err != zkwire.OK {
			c.undo()
			return failedAt(replies, i, err)
		}
		if replies[i].Type = step.Type; step.Type == zkwire.CreateContainer {
			replies[i].Type = zkwire.Create2
		}
	}
	return replies
}

func failedAt(replies []zkwire.Reply, failed int, err zkwire.Code) []zkwire.Reply {
	for i := range replies {
		if replies[i] = (zkwire.Reply{Type: zkwire.Failed}); i > failed {
			replies[i].Err = zkwire.RuntimeInconsistency
		}
	}
	replies[failed].Err = err
	return replies
}

// write carries out one request or step.
//
// Invariant: what does not grow the tree is never refused for lack of room.
func (c *change) write(r *zkwire.Request) (reply zkwire.Reply, err zkwire.Code) {
	var n *Node
	switch r.Type {
	case zkwire.Create, zkwire.Create2, zkwire.CreateContainer, zkwire.CreateTTL:
		n, err = c.create(r)
	case zkwire.SetData:
		n, err = c.setData(r)
	case zkwire.SetACL:
		n, err = c.setACL(r)
	case zkwire.Delete:
		err = c.delete(r)
	case zkwire.Check:
		err = c.Tree.check(r, c.who, zkwire.MayRead)
	case zkwire.Sync:
		reply.Path = r.Path
	case zkwire.Close:
		c.end(c.Op.ID)
	default:
		err = zkwire.Unimplemented
	}
	if growth := c.Tree.bytes - c.before.bytes; growth > max(0, c.env.Room) {
		return reply, zkwire.SystemError
	}
	if n != nil {
		reply.Path, reply.Stat = n.Path, n.Stat()
	}
	return reply, err
}

// hasParent is the first, coarse look at the path of a create or delete.
func hasParent(path string) bool {
	return strings.Contains(path, "/") && !strings.Contains(path, "\x00")
}

func (c *change) create(r *zkwire.Request) (*Node, zkwire.Code) {
	acl := c.who.resolve(r.ACL, c.env.SASL)
	switch {
	case r.Mode == zkwire.WithTTL || r.Mode == zkwire.SequentialWithTTL:
		return nil, zkwire.Unimplemented
	case r.Mode < 0 || r.Mode > zkwire.Container || r.Type == zkwire.CreateTTL || !hasParent(r.Path):
		return nil, zkwire.BadArguments
	case acl == nil:
		return nil, zkwire.InvalidACL
	}
	parent, err := c.Tree.find(Parent(r.Path), c.who, zkwire.MayCreate)
	if err != zkwire.OK {
		return nil, err
	}
	n := Node{Path: r.Path, Data: r.Data, ACL: acl, Ctime: c.env.At, Mtime: c.env.At, Container: r.Type == zkwire.CreateContainer}
	if r.Mode&zkwire.Sequential != 0 {
		n.Path += fmt.Sprintf("%010d", parent.Created)
	}
	if r.Mode&zkwire.Ephemeral != 0 && !n.Container {
		n.Owner = c.Op.ID
	}
	switch {
	case !ValidPath(n.Path):
		return nil, zkwire.BadArguments
	case c.Tree.Get(n.Path) != nil:
		return nil, zkwire.NodeExists
	case parent.Owner != 0:
		return nil, zkwire.NoChildrenForEphemerals
	}
	if slices.Equal(acl, parent.ACL) {
		n.ACL = parent.ACL
	}
	n.Czxid, n.Mzxid, n.Pzxid = c.zxid(), c.zxid(), c.zxid()
	made := c.Tree.put(n)
	c.tell(zkwire.Created, made)
	c.tell(zkwire.ChildrenChanged, c.Tree.change(parent.Path, func(p *Node) { p.Created, p.Pzxid = p.Created+1, c.zxid() }))
	return made, zkwire.OK
}

func (c *change) delete(r *zkwire.Request) zkwire.Code {
	if !hasParent(r.Path) || slices.Contains(builtIn[:], r.Path) {
		return zkwire.BadArguments
	}
	_, err := c.Tree.find(Parent(r.Path), c.who, zkwire.MayDelete)
	switch n := c.Tree.Get(r.Path); {
	case err != zkwire.OK:
		return err
	case n == nil:
		return zkwire.NoNode
	case !isVersion(r.Version, n.Version):
		return zkwire.BadVersion
	case n.children > 0:
		return zkwire.NotEmpty
	default:
		c.unlink(n)
		return zkwire.OK
	}
}

func (c *change) setData(r *zkwire.Request) (*Node, zkwire.Code) {
	if err := c.Tree.check(r, c.who, zkwire.MayWrite); err != zkwire.OK {
		return nil, err
	}
	n := c.Tree.change(r.Path, func(n *Node) { n.Data, n.Version, n.Mzxid, n.Mtime = r.Data, n.Version+1, c.zxid(), c.env.At })
	c.tell(zkwire.DataChanged, n)
	return n, zkwire.OK
}

func (c *change) setACL(r *zkwire.Request) (*Node, zkwire.Code) {
	acl := c.who.resolve(r.ACL, c.env.SASL)
	switch n, err := c.Tree.find(r.Path, c.who, zkwire.MayAdmin); {
	case !ValidPath(r.Path):
		return nil, zkwire.BadArguments
	case acl == nil:
		return nil, zkwire.InvalidACL
	case err != zkwire.OK:
		return nil, err
	case !isVersion(r.Version, n.Aversion):
		return nil, zkwire.BadVersion
	}
	c.zxid()
	return c.Tree.change(r.Path, func(n *Node) { n.ACL, n.Aversion = acl, n.Aversion+1 }), zkwire.OK
}

// check says whether a request's znode is there, open to the caller and at the version that it names.
func (t *Tree) check(r *zkwire.Request, who Who, perms zkwire.Perms) zkwire.Code {
	switch n, err := t.find(r.Path, who, perms); {
	case !ValidPath(r.Path):
		return zkwire.BadArguments
	case err != zkwire.OK:
		return err
	case !isVersion(r.Version, n.Version):
		return zkwire.BadVersion
	}
	return zkwire.OK
}

func isVersion(asked, is int32) bool { return asked == zkwire.AnyVersion || asked == is }
