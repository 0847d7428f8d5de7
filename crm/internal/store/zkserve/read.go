package zkserve

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// served are the requests that do not write, and after which a connection goes on.
var served = map[zkwire.Type]bool{
	zkwire.Exists: true, zkwire.GetData: true, zkwire.GetACL: true, zkwire.GetChildren: true, zkwire.GetChildren2: true, zkwire.Check: true,
	zkwire.MultiRead: true, zkwire.GetEphemerals: true, zkwire.GetAllChildrenNumber: true, zkwire.Ping: true, zkwire.Auth: true, zkwire.WhoAmI: true,
	zkwire.Reconfig: true, zkwire.SetWatches: true, zkwire.SetWatches2: true, zkwire.AddWatch: true, zkwire.CheckWatches: true, zkwire.RemoveWatches: true,
}

// read answers a request from this node's tree.
func (s *Server) read(c *Conn, q request) zkwire.Reply {
	var r zkwire.Request
	reply := zkwire.Reply{Type: q.Type}
	switch unreadable := zkwire.Decode(q.frame, &r); {
	case q.Type == zkwire.SASL || q.err != zkwire.OK:
		s.Note(c, "authentication was refused: the schemes digest, ip and x509 are supported, and SASL is not")
		reply.Err = zkwire.AuthFailed
	case !served[q.Type]:
		s.Note(c, "the client sent an unsupported request type")
		reply.Err = zkwire.Unimplemented
	case unreadable != nil:
		reply.Err = zkwire.MarshallingError
	case q.Type == zkwire.Ping || q.Type == zkwire.Auth:
	case q.Type == zkwire.WhoAmI:
		reply.Who = withoutHashes(q.who)
	case q.Type == zkwire.Reconfig:
		reply.Err = zkwire.ReconfigDisabled
	case q.Type == zkwire.SetWatches || q.Type == zkwire.SetWatches2:
		s.resume(c, r.Watches)
	case q.Type == zkwire.AddWatch:
		reply.Err = s.addWatch(c, &r)
	case q.Type == zkwire.CheckWatches || q.Type == zkwire.RemoveWatches:
		reply.Err = s.findWatches(c, &r)
	default:
		reply = s.tree.Read(&r, c.hello.Session, q.who)
		if r.Watch && (reply.Err == zkwire.OK || reply.Err == zkwire.NoNode && r.Type == zkwire.Exists) && !s.watch(c, r.Path, setByRead[r.Type]) {
			reply.Err = zkwire.SystemError
		}
	}
	return reply
}

// Limits of what a connection can be known as. All of it goes into the log with each write.
const (
	maxIdentities  = 32
	maxCredentials = 1024
)

// logIn adds an identity. It holds for all later requests.
func (c *Conn) logIn(frame []byte) zkwire.Code {
	var r zkwire.Request
	switch unreadable := zkwire.Decode(frame, &r); {
	case unreadable != nil:
	case r.Path != znode.ByPassword && slices.ContainsFunc(c.who, func(id zkwire.ID) bool { return id.Scheme == r.Path }):
		return zkwire.OK
	case r.Path != znode.ByPassword || r.Data == nil || len(r.Data) > maxCredentials:
	case slices.Contains(c.who, znode.Digest(r.Data)):
		return zkwire.OK
	case len(c.who) < maxIdentities:
		c.who = append(slices.Clip(c.who), znode.Digest(r.Data))
		return zkwire.OK
	}
	return zkwire.AuthFailed
}

func withoutHashes(who znode.Who) []zkwire.ID {
	who = slices.Clone(who)
	for i, id := range who {
		if id.Scheme == znode.ByPassword {
			who[i].Name, _, _ = strings.Cut(id.Name, ":")
		}
	}
	return who
}
