package zkwire

// Reply answers a request, or tells of an event.
type Reply struct {
	Xid  int32
	Zxid int64
	Err  Code
	Type Type // not on the wire: a client sets that of its request before it reads

	Path   string
	Data   []byte
	Stat   Stat
	Names  []string // children, or the paths of ephemeral znodes
	ACL    []ACL
	Who    []ID
	Number int32
	Event  Event
	Steps  []Reply
}

// connected is the state of the session in every event.
const connected int32 = 3

// Code implements [Message].
func (r *Reply) Code(c *Coder) {
	Int(c, &r.Xid)
	Long(c, &r.Zxid)
	if Int(c, &r.Err); c.reading && r.Xid == EventXid {
		r.Type = Notification
	}
	if r.Err == OK || r.Type == SASL { // the Java client recognizes a failed login only by its null token
		r.body(c)
	}
}

func (r *Reply) body(c *Coder) {
	switch r.Type {
	case Notification:
		Int(c, &r.Event)
		Int(c, new(connected))
		String(c, &r.Path)
	case Create, Sync:
		String(c, &r.Path)
	case Create2, CreateContainer:
		String(c, &r.Path)
		r.Stat.Code(c)
	case Exists, SetData, SetACL:
		r.Stat.Code(c)
	case SASL:
		Buffer(c, &r.Data)
	case GetData:
		Buffer(c, &r.Data)
		r.Stat.Code(c)
	case GetACL:
		Vector(c, &r.ACL, Of[ACL])
		r.Stat.Code(c)
	case GetChildren, GetEphemerals:
		Vector(c, &r.Names, String)
	case GetChildren2:
		Vector(c, &r.Names, String)
		r.Stat.Code(c)
	case GetAllChildrenNumber:
		Int(c, &r.Number)
	case WhoAmI:
		Vector(c, &r.Who, Of[ID])
	case AddWatch, Failed:
		Int(c, &r.Err)
	case Multi, MultiRead:
		steps(c, &r.Steps, func(step *Reply) (*Type, Code) { return &step.Type, step.Err }, func(step *Reply) {
			if step.Type == Multi || step.Type == MultiRead {
				c.Fail()
			}
			step.body(c)
		})
	}
}
