// Package znode implements ZooKeeper's data model, a tree of znodes and the client sessions, within the
// cluster's key-value store.
//
// It is a deterministic state machine without I/O, and every member applies the same operations. Trees are
// immutable, so a read between two writes of a batch can use the tree as it was at that point.
//
//	step := tree.Apply(op, env)   // the next tree, a reply, events
//	reply := step.Tree.Read(request, caller)
//
// Guarantees:
//
//   - Each znode has a parent, and every stat is what ZooKeeper would report.
//   - An ephemeral znode exists only while its session does. Both are removed atomically.
//   - A session has one connection. After a new connection attaches, no write from an older one is applied.
//   - The transaction ID (zxid) increases by one for each change; a multi request counts as one change.
package znode
