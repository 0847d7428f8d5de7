// Package kv implements the key-value store that the cluster offers to applications: keys with revisions,
// their recent history, and sessions (leases).
//
// It is a deterministic state machine without I/O. Every member applies the same batches in the order of the
// log, and gets the same result. Requests and answers are the messages of etcd's v3 API, with etcd's meaning.
//
//	next, results := store.Apply(batch, cluster, true)
//	answer, err := next.Read(request)
//
// Each store value is immutable, so readers need no lock and writes can continue during a snapshot.
//
// Guarantees:
//
//   - Each write transaction has one revision, higher than all earlier ones. This holds even after a forced
//     recovery from quorum loss, so a key's create revision can serve as a fencing token.
//   - A [Watch] receives every matching change once, in order and in whole transactions, or else is
//     cancelled.
//   - A session is closed only on request or when it expires. An expiry is ignored if a keepalive has renewed
//     the session in the meantime. Its keys are deleted in one revision.
//   - A guarded session, as used by "crm lock", is closed only when its node reports that its processes have
//     exited, or the node is off.
//   - A bulk [Load] is atomic, and does not affect sessions or their keys.
//   - Size and history are bounded. A request that does not grow the store is never refused for lack of
//     space.
package kv
