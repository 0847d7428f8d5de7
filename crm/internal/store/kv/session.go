package kv

import (
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// Limits of sessions.
const (
	MinTTL      = 2             // seconds; a shorter one is raised to it, since an election may take as long
	MaxLeaseTTL = 9_000_000_000 // as in etcd

	// These two limit guarded sessions, and in log format 9 all sessions.
	MaxTTL      = 24 * 60 * 60
	MaxSessions = 10_000
)

// Session is what etcd calls a lease. The keys that are attached to it go when it ends.
type Session struct {
	ID     int64  `json:"id"`
	TTL    int64  `json:"ttl"`              // seconds
	Node   string `json:"node,omitempty"`   // through which it was granted
	Client string `json:"client,omitempty"` // the certificate that has asked for it, if any
	Guard  *Guard `json:"guard,omitempty"`

	Holder share.Holder `json:"holder,omitzero"` // needs settings.ExtendedFormat

	// The store sets these.
	Since  int64 `json:"since,omitempty"`  // Unix milliseconds
	Stamp  int64 `json:"stamp,omitempty"`  // differs after each keepalive
	Ending bool  `json:"ending,omitempty"` // its time is over, and its guard has not confirmed that
}

// Expiry says that a session's TTL has passed since the grant or keepalive with this stamp.
type Expiry struct {
	ID    int64 `json:"id"`
	Stamp int64 `json:"stamp"`
}

// Session returns a session, or nil.
func (s *Store) Session(id int64) *Session { return s.sessions.Get(&Session{ID: id}) }

// Sessions yields all of them, by id.
func (s *Store) Sessions() func(yield func(*Session) bool) { return s.sessions.All() }

// SessionCount is their number.
func (s *Store) SessionCount() int { return s.sessions.Len() }

// Leased is the number of keys that belong to a session.
func (s *Store) Leased() int { return s.attached.Len() }

// Attached lists the keys of a session in their order.
func (s *Store) Attached(id int64) (keys []*Key) {
	for k := range s.attached.Ascend(&Key{Lease: id}) {
		if k.Lease != id {
			break
		}
		keys = append(keys, k)
	}
	return keys
}

func (s *Store) grant(session Session, at int64, c Cluster) (*Session, error) {
	switch leases := s.leases.Of(session.holder(), s.spaces.LeaseLimit()); {
	case session.TTL > MaxLeaseTTL, !s.extended && session.TTL > MaxTTL:
		return nil, rpctypes.ErrGRPCLeaseTTLTooLarge
	case session.ID == 0 || s.Session(session.ID) != nil:
		return nil, rpctypes.ErrGRPCLeaseExist
	case s.extended && session.Guard == nil && !leases.Fits(1):
		return nil, status.Errorf(codes.ResourceExhausted, "the limit of %d leases for %s is reached: revoke leases, or raise max-leases", leases.Allowed(), leases.Holder)
	case !s.extended && s.sessions.Len() >= MaxSessions, session.Guard != nil && s.guards >= MaxSessions:
		return nil, status.Errorf(codes.ResourceExhausted, "the store has reached the limit of %d sessions", MaxSessions)
	}
	session.TTL, session.Since, session.Ending = max(session.TTL, MinTTL), at, false
	if session.Guard != nil {
		if err := s.enqueue(&session, at, c); err != nil {
			return nil, err
		}
	}
	s.countSession(&session, 1)
	return s.stamp(session), nil
}

func (s *Store) stamp(session Session) *Session {
	s.Stamps++
	session.Stamp = s.Stamps
	s.sessions.Set(&session)
	return &session
}

func (s *Store) renew(id int64) (*Session, error) {
	session := s.Session(id)
	if session == nil || session.Ending {
		return nil, rpctypes.ErrGRPCLeaseNotFound
	}
	return s.stamp(*session), nil
}

// expire ends a session whose client has been silent.
//
// Invariant: no session ends before its TTL has passed since its last answered keepalive. A
// keepalive is answered only from the log, where it changes the stamp and so voids older expiries.
func (s *Store) expire(e Expiry, at int64) error {
	if session := s.Session(e.ID); session == nil || session.Stamp != e.Stamp {
		return rpctypes.ErrGRPCLeaseNotFound
	}
	return s.revoke(e.ID, at)
}

// revoke ends a session. A guarded one only begins to end.
func (s *Store) revoke(id, at int64) error {
	session := s.Session(id)
	switch {
	case session == nil:
		return rpctypes.ErrGRPCLeaseNotFound
	case session.Guard == nil:
		s.end(session, at)
	default:
		ending := *session
		ending.Ending = true
		s.sessions.Set(&ending)
	}
	return nil
}

func (s *Store) end(session *Session, at int64) {
	s.erase(s.Attached(session.ID), s.Revision+1, at)
	s.sessions.Delete(session)
	s.countSession(session, -1)
}
