package zkserve

import (
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// served are the requests that do not write, and after which a connection goes on.
var served = map[zkwire.Type]bool{
	zkwire.Exists: true, zkwire.GetData: true, zkwire.GetACL: true, zkwire.GetChildren: true, zkwire.GetChildren2: true, zkwire.Check: true,
	zkwire.MultiRead: true, zkwire.GetEphemerals: true, zkwire.GetAllChildrenNumber: true, zkwire.Ping: true, zkwire.Auth: true, zkwire.WhoAmI: true,
	zkwire.Reconfig: true, zkwire.SetWatches: true, zkwire.SetWatches2: true, zkwire.AddWatch: true, zkwire.CheckWatches: true, zkwire.RemoveWatches: true,
	zkwire.SASL: true,
}

// read answers a request from this node's tree.
func (s *Server) read(c *Conn, q request) zkwire.Reply {
	var r zkwire.Request
	reply := zkwire.Reply{Type: q.Type}
	switch unreadable := zkwire.Decode(q.frame, &r); {
	case q.Type == zkwire.SASL || q.err != zkwire.OK:
		reply.Err, reply.Data = q.err, q.token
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
