package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// Locks are the locks of the store, as one node serves them.
type Locks interface {
	// List has those with a guarded holder or waiter, and with all also the others.
	List(ctx context.Context, all bool) []apitypes.Lock
	// HeldOn returns the names of the guarded locks whose holders run on a node.
	HeldOn(node string) []string
	// Join queues a process of this machine for a guarded lock.
	Join(ctx context.Context, peer accounts.IDs, r apitypes.LockRequest) (apitypes.LockClaim, error)
	// Use is "renew", "await" or "release" for the process that has joined. known is its last answer.
	Use(ctx context.Context, peer accounts.IDs, verb string, known apitypes.LockClaim) (apitypes.LockClaim, error)
}
