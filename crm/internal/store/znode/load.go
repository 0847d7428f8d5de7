package znode

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// A backup or an import is built up as a tree of its own, which then takes the place of the present one.

// Saved says whether a znode belongs in a backup. Ephemeral ones are their clients' to make anew.
func (n *Node) Saved() bool { return n.Owner == 0 && !IsReserved(n.Path) }

// Check says why no tree would take a znode from outside.
func (n *Node) Check() error {
	i := slices.IndexFunc(n.ACL, func(a zkwire.ACL) bool { return !ValidID(a.ID) })
	switch {
	case !ValidPath(n.Path) || !n.Saved():
		return errors.New("is not a path that a client can create")
	case len(n.ACL) == 0:
		return errors.New("has no ACL")
	case i >= 0:
		return fmt.Errorf("has an ACL for %.40q, but only the schemes world, digest, sasl, ip and x509 are supported", n.ACL[i].Scheme+":"+n.ACL[i].Name)
	}
	return nil
}

// With adds znodes that have passed [Node.Check], each after its parent.
func (t *Tree) With(nodes []*Node) (*Tree, error) {
	next := t.successor()
	for _, n := range nodes {
		if next.Get(Parent(n.Path)) == nil || n.Path != Root && next.Get(n.Path) != nil {
			return nil, fmt.Errorf("the znode %.60q is listed twice, or before its parent", n.Path)
		}
		next.put(*n)
		next.Zxid = max(next.Zxid, n.Czxid, n.Mzxid, n.Pzxid)
	}
	return next, nil
}

// Become takes the znodes of another tree, with a zxid above floor. An empty tree takes their stats as they are.
//
// Invariant: no session and no ephemeral znode ends, so no lock is freed. No counter of a present znode
// turns back. The reply has the number of znodes that ephemeral ones have kept out.
func (t *Tree) Become(other *Tree, floor int64) Step {
	c := t.begin(Env{})
	c.Tree.Zxid = max(t.Zxid, other.Zxid, floor) + 1
	for _, n := range slices.Backward(slices.Collect(t.All())) {
		if n = c.Tree.Get(n.Path); other.Get(n.Path) == nil && n.Owner == 0 && n.children == 0 {
			c.unlink(n)
		}
	}
	for n := range other.All() {
		prev, parent := c.Tree.Get(n.Path), c.Tree.Get(Parent(n.Path))
		switch {
		case IsReserved(n.Path):
		case parent == nil || parent.Owner != 0 || prev != nil && prev.Owner != 0:
			c.Reply.Number++
		case prev == nil:
			c.adopt(*n)
		default:
			c.merge(*n, prev)
		}
	}
	return c.Step
}

// adopt adds a znode. Where clients may know an earlier one, the zxids tell them of the change when they reconnect.
func (c *change) adopt(n Node) {
	if c.before.Len() > 0 {
		n.Mzxid, n.Pzxid = c.zxid(), c.zxid()
		c.Tree.change(Parent(n.Path), func(parent *Node) { parent.Pzxid = c.zxid() })
	}
	c.tell(zkwire.Created, c.Tree.put(n))
	c.tell(zkwire.ChildrenChanged, c.Tree.Get(Parent(n.Path)))
}

// merge gives a znode other contents, as a client's write would.
func (c *change) merge(n Node, prev *Node) {
	sameData := bytes.Equal(n.Data, prev.Data) && (n.Data == nil) == (prev.Data == nil)
	if c.before.Len() > 0 {
		n.Version, n.Aversion, n.Mzxid, n.Pzxid = max(n.Version, prev.Version), max(n.Aversion, prev.Aversion), prev.Mzxid, prev.Pzxid
		if !sameData {
			n.Version, n.Mzxid = max(n.Version, prev.Version+1), c.zxid()
		}
		if !slices.Equal(n.ACL, prev.ACL) {
			n.Aversion = max(n.Aversion, prev.Aversion+1)
		}
	}
	n.Created = max(n.Created, prev.Created)
	if put := c.Tree.put(n); !sameData {
		c.tell(zkwire.DataChanged, put)
	}
}
