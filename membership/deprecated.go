package membership

import "context"

// Rest is the former name of [Member.SuspendVote].
//
// Deprecated: Use [Member.SuspendVote].
func (m *Member) Rest(ctx context.Context) error { return m.SuspendVote(ctx) }

// RestOther is the former name of [Member.SuspendVoteOf].
//
// Deprecated: Use [Member.SuspendVoteOf].
func (m *Member) RestOther(ctx context.Context, name string, incarnation uint64) error {
	return m.SuspendVoteOf(ctx, name, incarnation)
}
