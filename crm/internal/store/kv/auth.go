package kv

import (
	"cmp"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// ErrAuthNeedsUpgrade refuses users and roles while the log format is too old for them.
var ErrAuthNeedsUpgrade = status.Error(codes.FailedPrecondition, "the store cannot hold users and roles while a member runs release 0.3 or older: upgrade all nodes first")

var noAuth auth.State

// Auth returns the users and roles, and never nil.
func (s *Store) Auth() *auth.State { return cmp.Or(s.AuthState, &noAuth) }

// Epoch increases whenever a client may have lost access, through a change of the store or of the cluster.
func (s *Store) Epoch(c Cluster) uint64 { return s.Auth().Epoch + c.Revocations() }

func (s *Store) changeAuth(change *auth.Change, c Cluster) error {
	if c.Format() < settings.ExtendedFormat {
		return ErrAuthNeedsUpgrade
	}
	next, err := s.Auth().Apply(change)
	if err == nil {
		s.AuthState = next
	}
	return err
}

// authAfter returns the value of AuthState after a load.
func (s *Store) authAfter(l *Load) (*auth.State, error) {
	if l.Accounts == nil {
		return s.AuthState, nil
	}
	if err := s.Auth().Conflict(l.Accounts); err != nil && l.Mode == Add {
		return nil, err
	}
	if l.Mode == Add && l.Accounts.Enabled && !s.Auth().Enabled && s.Len()+s.SessionCount() > 0 {
		return nil, status.Error(codes.AlreadyExists, "the import would enable authentication in a store that is in use, and lock out clients without credentials")
	}
	return s.Auth().Load(l.Accounts, l.Secret, l.Mode == Replace)
}
