package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
)

// Locks lists the locks that the caller may see.
func (c *Client) Locks(ctx context.Context) ([]apitypes.Lock, error) {
	return list[apitypes.Lock](ctx, c, http.MethodGet, "locks", nil)
}

// JoinLock queues this process for a guarded lock. It is meant for 'crm lock'.
func (c *Client) JoinLock(ctx context.Context, req apitypes.LockRequest) (*apitypes.LockClaim, error) {
	return call[apitypes.LockClaim](ctx, c, http.MethodPost, "locks", req)
}

// UseLock does "renew", "await" or "release" with a claim of this process.
func (c *Client) UseLock(ctx context.Context, verb string, claim apitypes.LockClaim) (*apitypes.LockClaim, error) {
	return call[apitypes.LockClaim](ctx, c, http.MethodPost, "locks/"+url.PathEscape(claim.Session)+"/"+url.PathEscape(verb), claim)
}

func (s *Server) getLocks(r *http.Request) (any, error) {
	locks := backend.ServicesOf(s.backend).Locks
	if locks == nil {
		return []apitypes.Lock{}, nil
	}
	return locks.List(r.Context(), s.RightsOf(s.request(r).Person).Has(RoleAll)), nil
}

func (s *Server) postLock(r *http.Request, body apitypes.LockRequest) (any, error) {
	locks, ids, err := s.localLocks(r)
	if err != nil {
		return nil, err
	}
	return locks.Join(r.Context(), ids, body)
}

func (s *Server) postClaim(r *http.Request, known apitypes.LockClaim) (any, error) {
	locks, ids, err := s.localLocks(r)
	if err != nil {
		return nil, err
	}
	known.Session = r.PathValue("session")
	return locks.Use(r.Context(), ids, r.PathValue("verb"), known)
}

// localLocks admits only a caller whose process and user the kernel has named.
func (s *Server) localLocks(r *http.Request) (backend.Locks, accounts.IDs, error) {
	p, _ := r.Context().Value(peerKey{}).(peer)
	switch locks := backend.ServicesOf(s.backend).Locks; {
	case p.ids == nil:
		return nil, accounts.IDs{}, apitypes.Errorf(NotApplicable, "a lock guards local processes, so it can be acquired only through a node's control socket: run 'crm lock' on the node")
	case locks == nil:
		return nil, accounts.IDs{}, apitypes.Errorf(NotApplicable, "this daemon does not support locks")
	default:
		return locks, *p.ids, nil
	}
}
