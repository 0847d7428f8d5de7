package znode

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// find returns a znode to which the caller has one of some rights.
func (t *Tree) find(path string, who Who, perms zkwire.Perms) (*Node, zkwire.Code) {
	switch n := t.Get(path); {
	case n == nil:
		return nil, zkwire.NoNode
	case !who.May(perms, n.ACL):
		return nil, zkwire.NoAuth
	default:
		return n, zkwire.OK
	}
}

// Read answers a request that changes nothing. It sets no watch.
func (t *Tree) Read(r *zkwire.Request, session int64, who Who) zkwire.Reply {
	reply := zkwire.Reply{Type: r.Type}
	switch r.Type {
	case zkwire.Exists, zkwire.GetData, zkwire.GetACL, zkwire.GetChildren, zkwire.GetChildren2, zkwire.GetAllChildrenNumber:
		return t.describe(r, who)
	case zkwire.Check:
		reply.Err = t.check(r, who, zkwire.MayRead)
	case zkwire.MultiRead:
		reply.Steps = t.multiRead(r.Steps, who)
	case zkwire.GetEphemerals:
		all := strings.TrimSpace(r.Path) == ""
		reply.Names = slices.DeleteFunc(t.Ephemerals(session), func(path string) bool { return !all && !strings.HasPrefix(path, r.Path) })
	default:
		reply.Err = zkwire.Unimplemented
	}
	return reply
}

func (t *Tree) describe(r *zkwire.Request, who Who) zkwire.Reply {
	perms := zkwire.MayRead
	if r.Type == zkwire.GetACL {
		perms |= zkwire.MayAdmin
	}
	n, err := t.find(r.Path, who, perms)
	if r.Type == zkwire.Exists && strings.Contains(r.Path, "\x00") {
		err = zkwire.BadArguments
	}
	if err != zkwire.OK {
		return zkwire.Reply{Type: r.Type, Err: err}
	}
	reply := zkwire.Reply{Type: r.Type, Stat: n.Stat()}
	switch r.Type {
	case zkwire.GetData:
		reply.Data = n.Data
	case zkwire.GetACL:
		if reply.ACL = n.ACL; !who.May(zkwire.MayAdmin, n.ACL) {
			reply.ACL = Mask(n.ACL)
		}
	case zkwire.GetChildren, zkwire.GetChildren2:
		reply.Names = make([]string, 0, n.children)
		for child := range t.Children(n, "") {
			reply.Names = append(reply.Names, child.Name())
		}
	case zkwire.GetAllChildrenNumber:
		for range t.Below(n) {
			reply.Number++
		}
	}
	return reply
}

// multiReadBytes is how large the reply to a multiRead may get. Its later steps fail.
const multiReadBytes = 16 << 20

// multiRead answers each step by itself.
func (t *Tree) multiRead(steps []zkwire.Request, who Who) []zkwire.Reply {
	replies, bytes := make([]zkwire.Reply, len(steps)), 0
	for i := range steps {
		reply := zkwire.Reply{Err: zkwire.SystemError}
		if bytes < multiReadBytes {
			reply = t.describe(&steps[i], who)
		}
		if reply.Err != zkwire.OK {
			reply.Type = zkwire.Failed
		}
		replies[i], bytes = reply, bytes+len(reply.Data)
		for _, name := range reply.Names {
			bytes += len(name) + 16
		}
	}
	return replies
}
