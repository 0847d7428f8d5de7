package zkwire

// ID is who somebody is, by one scheme.
type ID struct {
	Scheme string `json:"scheme"`
	Name   string `json:"id"`
}

// Code implements [Message].
func (id *ID) Code(c *Coder) {
	String(c, &id.Scheme)
	String(c, &id.Name)
}

// ACL is one entry of a znode's access control list.
type ACL struct {
	Perms Perms `json:"perms"`
	ID
}

// Code implements [Message].
func (a *ACL) Code(c *Coder) {
	Int(c, &a.Perms)
	a.ID.Code(c)
}

// String is the form of ZooKeeper's shell, such as "world:anyone:cdrwa".
func (a ACL) String() string {
	text := a.Scheme + ":" + a.Name + ":"
	for i, right := range []Perms{MayCreate, MayDelete, MayRead, MayWrite, MayAdmin} {
		if a.Perms&right != 0 {
			text += "cdrwa"[i : i+1]
		}
	}
	return text
}

// Stat describes a znode. Times are Unix milliseconds.
type Stat struct {
	Czxid          int64 `json:"czxid"`
	Mzxid          int64 `json:"mzxid"`
	Ctime          int64 `json:"ctime"`
	Mtime          int64 `json:"mtime"`
	Version        int32 `json:"version"`
	Cversion       int32 `json:"cversion"`
	Aversion       int32 `json:"aversion"`
	EphemeralOwner int64 `json:"ephemeral-owner"`
	DataLength     int32 `json:"data-length"`
	NumChildren    int32 `json:"num-children"`
	Pzxid          int64 `json:"pzxid"`
}

// Code implements [Message].
func (s *Stat) Code(c *Coder) {
	Long(c, &s.Czxid)
	Long(c, &s.Mzxid)
	Long(c, &s.Ctime)
	Long(c, &s.Mtime)
	Int(c, &s.Version)
	Int(c, &s.Cversion)
	Int(c, &s.Aversion)
	Long(c, &s.EphemeralOwner)
	Int(c, &s.DataLength)
	Int(c, &s.NumChildren)
	Long(c, &s.Pzxid)
}

// Handshake is the first message of a client, and with Answer that of the server.
type Handshake struct {
	Answer   bool // set it before reading
	Protocol int32
	LastZxid int64 // only from a client
	Timeout  int32 // milliseconds; 0 in an answer says that the session has expired
	Session  int64 // 0 asks for a new one
	Password []byte
	Short    bool // without the last byte, as from older clients
	ReadOnly bool
}

// Code implements [Message].
func (h *Handshake) Code(c *Coder) {
	if Int(c, &h.Protocol); !h.Answer {
		Long(c, &h.LastZxid)
	}
	Int(c, &h.Timeout)
	Long(c, &h.Session)
	if Buffer(c, &h.Password); c.reading {
		h.Short = len(c.bytes) == 0
	}
	if !h.Short {
		Bool(c, &h.ReadOnly)
	}
}
