package control

// Rest is the former name of [SuspendVote].
//
// Deprecated: Use [SuspendVote].
type Rest = SuspendVote
