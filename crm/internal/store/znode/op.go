package znode

import "github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"

// Kind says what an operation does. The numbers are permanent.
type Kind int32

// The kinds.
const (
	Open    Kind = iota + 1 // a connection begins a session
	Attach                  // a connection takes one over
	Renew                   // a keepalive
	Write                   // a client's request
	Expire                  // the leader has timed the session since Stamp
	Sweep                   // the leader has the spent containers deleted
	Remove                  // an operator deletes a znode, whatever its ACL
	Protect                 // an operator sets the ACL of a znode, from log format 11
)

// Op is one operation in the log.
type Op struct {
	Kind Kind
	// Session has the id. A client's operation also names its connection, an expiry the stamp, and a connect all else.
	Session

	Who   Who    // of a write
	Frame []byte // its request, as it came

	Path      string // of an operator's request
	Recursive bool
	ACL       []zkwire.ACL
}

// Code implements [zkwire.Message].
func (op *Op) Code(c *zkwire.Coder) {
	switch zkwire.Int(c, &op.Kind); op.Kind {
	case Open, Attach:
		op.Session.Code(c)
	case Renew, Write:
		zkwire.Long(c, &op.ID)
		if zkwire.Long(c, &op.Conn); op.Kind == Write {
			zkwire.Vector(c, (*[]zkwire.ID)(&op.Who), zkwire.Of[zkwire.ID])
			zkwire.Buffer(c, &op.Frame)
		}
	case Expire:
		zkwire.Long(c, &op.ID)
		zkwire.Long(c, &op.Stamp)
	case Remove, Protect:
		zkwire.String(c, &op.Path)
		if zkwire.Bool(c, &op.Recursive); op.Kind == Protect {
			zkwire.Vector(c, &op.ACL, zkwire.Of[zkwire.ACL])
		}
	case Sweep:
	default:
		c.Fail()
	}
}

// Size is about the bytes that a client's write brings into the log.
func (op *Op) Size() int {
	size := len(op.Frame)
	for _, id := range op.Who {
		size += len(id.Name)
	}
	return size
}

// Ops take effect in their order, with nothing between them.
type Ops []Op

// Code implements [zkwire.Message].
func (ops *Ops) Code(c *zkwire.Coder) { zkwire.Vector(c, (*[]Op)(ops), zkwire.Of[Op]) }
