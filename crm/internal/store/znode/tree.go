package znode

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree/v2"
)

// Tree is the znodes and sessions after some operation.
type Tree struct {
	Zxid   int64
	stamps int64 // connects and keepalives so far
	bytes  int64

	nodes    *btree.Table[*Node]
	owned    *btree.Table[owned]
	sessions *btree.Table[*Session]
}

// owned finds the ephemeral znodes of a session. The spent containers are those of the owner 0.
type owned struct {
	owner int64
	path  string
}

func byOwner(a, b owned) int {
	return cmp.Or(cmp.Compare(a.owner, b.owner), strings.Compare(a.path, b.path))
}
func byID(a, b *Session) int { return cmp.Compare(a.ID, b.ID) }

// New has only the znodes that every ZooKeeper has. They count for no quota.
func New() *Tree {
	t := &Tree{
		nodes:    btree.NewTableOptions(btree.TableOptions[*Node]{Compare: byParent}),
		owned:    btree.NewTableOptions(btree.TableOptions[owned]{Compare: byOwner}),
		sessions: btree.NewTableOptions(btree.TableOptions[*Session]{Compare: byID}),
	}
	t.put(Node{Path: Root, Data: []byte{}, ACL: openACL})
	for _, path := range builtIn[1:] {
		t.put(Node{Path: path, Data: []byte{}, ACL: readOnlyACL})
	}
	t.bytes = 0
	return t
}

// successor is a copy that may be changed until it is handed out.
func (t *Tree) successor() *Tree {
	next := *t
	next.nodes, next.owned, next.sessions = t.nodes.Clone(), t.owned.Clone(), t.sessions.Clone()
	return &next
}

// Len is the number of znodes that clients have made.
func (t *Tree) Len() int { return t.nodes.Len() - BuiltIn }

// Bytes is their size, as the quota counts it.
func (t *Tree) Bytes() int64 { return t.bytes }

// Get returns a znode, or nil. As in ZooKeeper, the empty path is the root's too.
func (t *Tree) Get(path string) *Node {
	if path == "" {
		path = Root
	} else if path[0] != '/' {
		return nil
	}
	return t.nodes.Get(&Node{Path: path, slash: int32(strings.LastIndexByte(path, '/'))})
}

// All yields every znode, each after its parent.
func (t *Tree) All() iter.Seq[*Node] { return t.nodes.All() }

// Children yields those of a znode by name, from a name on.
func (t *Tree) Children(n *Node, from string) iter.Seq[*Node] {
	parent := strings.TrimSuffix(n.Path, "/")
	return func(yield func(*Node) bool) {
		t.nodes.Ascend(&Node{Path: parent + "/" + from, slash: int32(len(parent))})(func(child *Node) bool {
			return child.Path[:child.slash] == parent && (child.Path == Root || yield(child))
		})
	}
}

// Below yields all descendants of a znode, each after its parent.
func (t *Tree) Below(n *Node) iter.Seq[*Node] {
	prefix := Child(n.Path, "")
	return func(yield func(*Node) bool) {
		for child := range t.Children(n, "") {
			if !yield(child) {
				return
			}
		}
		t.nodes.Ascend(&Node{Path: prefix + "/", slash: int32(len(prefix))})(func(deeper *Node) bool {
			return strings.HasPrefix(deeper.Path[:deeper.slash], prefix) && yield(deeper)
		})
	}
}

// Ephemerals lists the paths of a session's znodes.
func (t *Tree) Ephemerals(session int64) (paths []string) {
	for o := range t.owned.Ascend(owned{owner: session}) {
		if o.owner != session {
			break
		}
		paths = append(paths, o.path)
	}
	return paths
}

// EphemeralCount is the number of znodes that belong to a session.
func (t *Tree) EphemeralCount() int { return t.owned.Len() - len(t.Ephemerals(0)) }

// HasSpent says whether a [Sweep] would find a container to delete.
func (t *Tree) HasSpent() bool {
	first, found := t.owned.Front() // ids of sessions are positive
	return found && first.owner == 0
}

// put sets a znode with the children that its path has. The parent of a new one must exist.
func (t *Tree) put(n Node) *Node {
	n.slash, n.children = int32(strings.LastIndexByte(n.Path, '/')), 0
	if slices.Equal(n.ACL, openACL) {
		n.ACL = openACL // nearly all share it
	}
	if prev := t.Get(n.Path); prev != nil {
		n.children = prev.children
	} else if n.Path != Root {
		t.change(Parent(n.Path), func(parent *Node) { parent.children++ })
	}
	t.set(&n)
	return &n
}

// change replaces a znode by an edited copy.
func (t *Tree) change(path string, edit func(*Node)) *Node {
	n := *t.Get(path)
	edit(&n)
	t.set(&n)
	return &n
}

func (t *Tree) set(n *Node) {
	prev, _ := t.nodes.Set(n)
	t.forget(prev)
	if t.bytes += n.Size(); n.Owner != 0 || n.spent() {
		t.owned.Set(owned{n.Owner, n.Path})
	}
}

// forget takes a version that has left the tree out of the sums and indexes.
func (t *Tree) forget(n *Node) {
	if t.bytes -= n.Size(); n != nil && (n.Owner != 0 || n.spent()) {
		t.owned.Delete(owned{n.Owner, n.Path})
	}
}
