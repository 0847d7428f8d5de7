package core

// Wish is the former name of [TakeoverRequest].
//
// Deprecated: Use [TakeoverRequest].
type Wish = TakeoverRequest

// Rest is the former name of [SuspendVote].
//
// Deprecated: Use [SuspendVote].
type Rest = SuspendVote
