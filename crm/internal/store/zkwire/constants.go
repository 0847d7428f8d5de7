package zkwire

// MaxFrame is ZooKeeper's default limit for the size of a request (jute.maxbuffer).
const MaxFrame = 1<<20 - 1

// Type says what a request asks for.
type Type int32

// The types of requests.
const (
	Create               Type = 1
	Delete               Type = 2
	Exists               Type = 3
	GetData              Type = 4
	SetData              Type = 5
	GetACL               Type = 6
	SetACL               Type = 7
	GetChildren          Type = 8
	Sync                 Type = 9
	Ping                 Type = 11
	GetChildren2         Type = 12
	Check                Type = 13
	Multi                Type = 14
	Create2              Type = 15
	Reconfig             Type = 16
	CheckWatches         Type = 17
	RemoveWatches        Type = 18
	CreateContainer      Type = 19
	CreateTTL            Type = 21
	MultiRead            Type = 22
	Auth                 Type = 100
	SetWatches           Type = 101
	SASL                 Type = 102
	GetEphemerals        Type = 103
	GetAllChildrenNumber Type = 104
	SetWatches2          Type = 105
	AddWatch             Type = 106
	WhoAmI               Type = 107
	Close                Type = -11

	Failed       Type = -1 // a step of a multi that has had no effect
	Notification Type = 0  // the reply that no request has asked for: an event
)

// Writes says whether a request goes through the log.
func (t Type) Writes() bool {
	switch t {
	case Create, Create2, CreateContainer, CreateTTL, Delete, SetData, SetACL, Multi, Sync, Close:
		return true
	}
	return false
}

// Xids that name no request.
const (
	EventXid int32 = -1
)

// Code is the outcome of a request.
type Code int32

// The outcomes.
const (
	OK                      Code = 0
	SystemError             Code = -1
	RuntimeInconsistency    Code = -2 // an earlier step of the multi has failed
	MarshallingError        Code = -5
	Unimplemented           Code = -6
	BadArguments            Code = -8
	NoNode                  Code = -101
	NoAuth                  Code = -102
	BadVersion              Code = -103
	NoChildrenForEphemerals Code = -108
	NodeExists              Code = -110
	NotEmpty                Code = -111
	SessionExpired          Code = -112
	InvalidACL              Code = -114
	AuthFailed              Code = -115
	SessionMoved            Code = -118
	NoWatcher               Code = -121
	ReconfigDisabled        Code = -123
	SASLRequired            Code = -124
)

// Event says what has happened to a watched znode.
type Event int32

// The events.
const (
	Created Event = iota + 1
	Deleted
	DataChanged
	ChildrenChanged
)

// The modes of a create. The first two are bits.
const (
	Ephemeral int32 = iota + 1
	Sequential
	EphemeralSequential
	Container
	WithTTL
	SequentialWithTTL
)

// Perms are the rights that an entry of an ACL gives.
type Perms int32

// The rights.
const (
	MayRead Perms = 1 << iota
	MayWrite
	MayCreate
	MayDelete
	MayAdmin
	MayAll Perms = 1<<iota - 1
)

// AnyVersion matches every version.
const AnyVersion int32 = -1
