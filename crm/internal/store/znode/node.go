package znode

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Node is one version of a znode. It never changes, and replies share it. The JSON names are permanent.
type Node struct {
	Path      string       `json:"path"`
	Data      []byte       `json:"data"` // null differs from empty
	ACL       []zkwire.ACL `json:"acl"`
	Czxid     int64        `json:"czxid"`
	Mzxid     int64        `json:"mzxid"`
	Pzxid     int64        `json:"pzxid"`
	Ctime     int64        `json:"ctime"`
	Mtime     int64        `json:"mtime"`
	Owner     int64        `json:"-"` // the session of an ephemeral one
	Version   int32        `json:"version,omitempty"`
	Aversion  int32        `json:"aversion,omitempty"`
	Created   int32        `json:"created,omitempty"` // children ever, which is the next sequence number
	Container bool         `json:"container,omitempty"`

	children int32
	slash    int32 // the place of the last one in Path
}

// Code implements [zkwire.Message].
func (n *Node) Code(c *zkwire.Coder) {
	zkwire.String(c, &n.Path)
	zkwire.Buffer(c, &n.Data)
	zkwire.Vector(c, &n.ACL, zkwire.Of[zkwire.ACL])
	for _, v := range []*int64{&n.Czxid, &n.Mzxid, &n.Pzxid, &n.Ctime, &n.Mtime, &n.Owner} {
		zkwire.Long(c, v)
	}
	for _, v := range []*int32{&n.Version, &n.Aversion, &n.Created} {
		zkwire.Int(c, v)
	}
	zkwire.Bool(c, &n.Container)
}

// Stat is what clients are told. The cversion counts creations and deletions.
func (n *Node) Stat() zkwire.Stat {
	return zkwire.Stat{
		Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime, EphemeralOwner: n.Owner,
		Version: n.Version, Cversion: 2*n.Created - n.children, Aversion: n.Aversion, DataLength: int32(len(n.Data)), NumChildren: n.children,
	}
}

// Name is the last part of the path.
func (n *Node) Name() string { return n.Path[n.slash+1:] }

// The memory that a znode and an entry of its ACL take beside their bytes.
const (
	nodeCost = 176
	aclCost  = 40
)

// Size is what a znode counts for the quota; 0 for none.
func (n *Node) Size() int64 {
	if n == nil {
		return 0
	}
	size := nodeCost + len(n.Path) + len(n.Data)
	for _, a := range n.ACL {
		if a != openACL[0] {
			size += aclCost + len(a.Scheme) + len(a.Name)
		}
	}
	return int64(size)
}

// spent says whether a container has had children, and has none now.
func (n *Node) spent() bool { return n.Container && n.Created != 0 && n.children == 0 }

// byParent keeps the children of a znode together, and behind it.
func byParent(a, b *Node) int {
	return cmp.Or(strings.Compare(a.Path[:a.slash], b.Path[:b.slash]), strings.Compare(a.Name(), b.Name()))
}
