package zkwire

import "encoding/binary"

// Header begins every request.
type Header struct {
	Xid  int32
	Type Type
}

// Code implements [Message].
func (h *Header) Code(c *Coder) {
	Int(c, &h.Xid)
	Int(c, &h.Type)
}

// HasType reports whether a frame is a request of the given type, without decoding it.
func HasType(frame []byte, t Type) bool {
	return len(frame) >= 8 && Type(binary.BigEndian.Uint32(frame[4:])) == t
}

// Request is any request after the handshake. Its type says which fields count.
type Request struct {
	Xid     int32
	Type    Type
	Path    string // of Auth: the scheme
	Data    []byte // of Auth: the credentials; of SASL: the token
	ACL     []ACL
	Version int32
	Mode    int32 // of a create, or of a watch
	Watch   bool
	TTL     int64
	Steps   []Request
	Watches *Watches
}

// Watches are those that a client had on its last connection.
type Watches struct {
	Seen                                         int64 // its last zxid
	Data, Exist, Children, Persistent, Recursive []string
}

// Code implements [Message].
func (r *Request) Code(c *Coder) {
	Int(c, &r.Xid)
	Int(c, &r.Type)
	r.body(c)
}

func (r *Request) body(c *Coder) {
	switch r.Type {
	case Create, Create2, CreateContainer, CreateTTL:
		String(c, &r.Path)
		Buffer(c, &r.Data)
		Vector(c, &r.ACL, Of[ACL])
		if Int(c, &r.Mode); r.Type == CreateTTL {
			Long(c, &r.TTL)
		}
	case Delete, Check:
		String(c, &r.Path)
		Int(c, &r.Version)
	case SetData:
		String(c, &r.Path)
		Buffer(c, &r.Data)
		Int(c, &r.Version)
	case SetACL:
		String(c, &r.Path)
		Vector(c, &r.ACL, Of[ACL])
		Int(c, &r.Version)
	case Exists, GetData, GetChildren, GetChildren2:
		String(c, &r.Path)
		Bool(c, &r.Watch)
	case GetACL, Sync, GetEphemerals, GetAllChildrenNumber:
		String(c, &r.Path)
	case AddWatch, CheckWatches, RemoveWatches:
		String(c, &r.Path)
		Int(c, &r.Mode)
	case SASL:
		Buffer(c, &r.Data)
	case Auth:
		Int(c, &r.Mode)
		String(c, &r.Path)
		Buffer(c, &r.Data)
	case SetWatches, SetWatches2:
		r.watches(c)
	case Multi, MultiRead:
		steps(c, &r.Steps, func(step *Request) (*Type, Code) { return &step.Type, SystemError }, func(step *Request) {
			if r.Type.admits(step.Type) {
				step.body(c)
			} else {
				c.Fail()
			}
		})
	}
}

// admits says whether a step may be part of a multi, or of a multiRead.
func (t Type) admits(step Type) bool {
	switch step {
	case Create, Create2, CreateContainer, CreateTTL, Delete, SetData, Check:
		return t == Multi
	case GetData, GetChildren:
		return t == MultiRead
	}
	return false
}

func (r *Request) watches(c *Coder) {
	if c.reading {
		r.Watches = &Watches{}
	}
	w := r.Watches
	Long(c, &w.Seen)
	lists := []*[]string{&w.Data, &w.Exist, &w.Children}
	if r.Type == SetWatches2 {
		lists = append(lists, &w.Persistent, &w.Recursive)
	}
	for _, paths := range lists {
		Vector(c, paths, String)
	}
}

// steps codes the parts of a multi. Each has a header with its type and outcome, and one more header ends them.
func steps[T any](c *Coder, all *[]T, head func(*T) (*Type, Code), body func(*T)) {
	for i := 0; c.OK(); i++ {
		t, done, code := Failed, !c.reading && i == len(*all), SystemError
		if !c.reading && !done {
			own, outcome := head(&(*all)[i])
			t, code = *own, outcome
		}
		Int(c, &t)
		Bool(c, &done)
		if Int(c, &code); done {
			return
		}
		if c.reading {
			*all = append(*all, *new(T))
			own, _ := head(&(*all)[i])
			*own = t
		}
		body(&(*all)[i])
	}
}
