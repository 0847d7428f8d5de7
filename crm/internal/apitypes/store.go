package apitypes

import (
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Store is the applications' store as one node has it.
type Store struct {
	Revision int64 `json:"revision"`
	Oldest   int64 `json:"oldest-revision"` // from which a watch can begin
	Keys     int   `json:"keys"`
	Leased   int   `json:"leased"` // those of them that belong to a session
	Bytes    int64 `json:"bytes"`  // of keys and znodes, as the quota counts them
	Quota    int64 `json:"quota"`
	Sessions int   `json:"sessions"`
	Watches  int   `json:"watches"` // on this node

	Tree   *StoreTree   `json:"zookeeper,omitempty"` // if its protocol is served, or was
	Spaces []StoreSpace `json:"spaces,omitempty"`
	Broken string       `json:"broken,omitempty"` // why this node's copy answers no client

	MaxRequestSize int          `json:"max-request-size,omitempty"` // bytes
	NoSpace        bool         `json:"no-space,omitempty"`         // etcd's NOSPACE alarm is active because of the quota, or at a client's request
	Shares         []StoreShare `json:"shares,omitempty"`
}

// StoreShare describes the largest holder of one limited resource of the store.
type StoreShare struct {
	Resource string `json:"resource"` // bytes, leases, watches, connections, loopback-connections, buffer-bytes, zookeeper-sessions, zookeeper-connections or zookeeper-watches
	Holder   string `json:"holder"`
	Held     int64  `json:"held"`
	Allowed  int64  `json:"allowed"` // for this holder, given the use by the others
	Total    int64  `json:"total"`   // held by all holders
	Limit    int64  `json:"limit"`
}

// StoreSpace is the keys of one space of the coordination block.
type StoreSpace struct {
	Prefix string `json:"prefix"`
	Bytes  int64  `json:"bytes"`
	Quota  int64  `json:"quota,omitempty"` // if it has one of its own
}

var storeKinds = map[codes.Code]Kind{
	codes.InvalidArgument: BadRequest, codes.Unauthenticated: Privilege, codes.PermissionDenied: Privilege, codes.NotFound: NoSuch,
	codes.AlreadyExists: Exists, codes.Aborted: Stale, codes.OutOfRange: NotApplicable, codes.FailedPrecondition: NotApplicable,
	codes.ResourceExhausted: NotApplicable, codes.Canceled: Unknown, codes.DeadlineExceeded: Unknown,
}

// StoreError gives a status of gRPC, as the store answers with, its kind.
func StoreError(err error) *Error {
	switch {
	case errors.Is(err, rpctypes.ErrGRPCNoLeader):
		return Errorf(NoQuorum, "this node has no quorum, so the store accepts no writes and may be out of date")
	case errors.Is(err, rpctypes.ErrGRPCTimeout), errors.Is(err, rpctypes.ErrGRPCStopped):
		return Errorf(Unknown, "the store did not answer in time: a write may still take effect")
	case errors.Is(err, rpctypes.ErrGRPCCompacted):
		return Errorf(NotApplicable, "the requested revision is no longer available: 'crm kv status' shows the oldest available revision")
	case errors.Is(err, rpctypes.ErrGRPCNoSpace):
		return Errorf(NotApplicable, "the store is full, or the key's space is: see 'crm kv status', and delete keys or raise the quota")
	case errors.Is(err, rpctypes.ErrGRPCFutureRev):
		return Errorf(NotApplicable, "the store has not reached that revision yet")
	case errors.Is(err, rpctypes.ErrGRPCPermissionDenied):
		return Errorf(Privilege, "access to these keys needs the role all, or a key space that lists this certificate among its clients")
	}
	s := status.Convert(err)
	if kind, ok := storeKinds[s.Code()]; ok {
		return Errorf(kind, "%s", s.Message())
	}
	return Errorf(Unavailable, "%s", s.Message())
}

// store has no metrics in a cluster without applications.
func (m *exposition) store(s *Store) {
	if s == nil {
		return
	}
	m.family("store_revision", "Current revision of the coordination store. Increases with each write.")(float64(s.Revision))
	m.family("store_keys", "Keys in the store.")(float64(s.Keys))
	m.family("store_bytes", "Total size of the keys and znodes that count towards the quota.")(float64(s.Bytes))
	m.family("store_quota_bytes", "Quota of the coordination store. Above this size, writes that add data are refused.")(float64(s.Quota))
	m.family("store_sessions", "Number of open sessions (etcd leases).")(float64(s.Sessions))
	m.family("store_watches", "Watches on this node.")(float64(s.Watches))
	m.family("store_broken", "Whether this node's copy of the store is broken and serves no clients.")(truth(s.Broken != ""))
	m.tree(s.Tree)
	used := m.family("store_space_bytes", "Total size of the keys in a key space.")
	for _, space := range s.Spaces {
		used(float64(space.Bytes), "space", space.Prefix)
	}
	quota := m.family("store_space_quota_bytes", "Quota of a key space, if set.")
	for _, space := range s.Spaces {
		if space.Quota > 0 {
			quota(float64(space.Quota), "space", space.Prefix)
		}
	}
}
