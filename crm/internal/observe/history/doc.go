// Package history keeps what happened in a cluster: failures, starts, stops, moves and
// fencings with their reasons, nodes that came and went, and what people changed.
//
// Each member finds the events itself when it applies the log (see [Between]) and keeps
// them for a month in files of its own (see [Store]), so every node can tell all of it,
// also what happened before the last election. What a member missed, because it was off
// and got a snapshot instead of the entries, it asks the others for.
//
// A [Cursor] names a position in the history, the same on every member. [Store.Next] returns what
// follows it, from memory for those who keep up.
package history
