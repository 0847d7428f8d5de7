// Package history records cluster events: failures, starts, stops, moves and fencing with their reasons,
// membership changes, and administrators' actions.
//
// Each member derives the events as it applies the replicated log (see [Between]) and stores them locally for
// a month (see [Store]), so any node can serve the full history regardless of leader changes. A member that
// caught up from a snapshot fetches the missing events from its peers.
//
// A [Cursor] names a position in the history, the same on every member. [Store.Next] returns the events after
// a cursor, and serves recent ones from memory.
package history
