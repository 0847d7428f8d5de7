// Package kv is the applications' store: keys with revisions, their recent history, and sessions.
//
// It is a value machine. Every member applies the same batches in the order of the log, and gets
// the same stores. Requests and answers are the messages of etcd's v3 API, with etcd's meaning.
//
//	next, results := store.Apply(batch, cluster, true)
//	answer, err := next.Read(request)
//
// A store never changes, so readers need no lock, and a snapshot is rendered while writes go on.
//
// It promises:
//
//   - Each transaction that writes has one revision, higher than all before. That holds across a
//     recovery from a minority, so a key's create revision can serve as a fencing token.
//   - A [Watch] gets every matching change once, in order and a transaction in one piece, or it ends.
//   - A session ends only by a request, or by an expiry that no keepalive has overtaken. Its keys
//     go in one revision.
//   - A guarded session ends only when its node says that its processes are gone, or is off.
//   - A [Load] appears whole or not at all, and leaves sessions and their keys alone.
//   - Size and history are bounded, and what does not grow the store is never refused for lack of room.
package kv
