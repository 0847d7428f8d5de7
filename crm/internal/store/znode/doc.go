// Package znode is the tree that ZooKeeper's clients see, with their sessions.
//
// It is a value machine within the store. Every member applies the same operations, and a tree never
// changes, so a read between two writes of one batch takes the tree of its place.
//
//	step := tree.Apply(op, env)   // the next tree, a reply, events
//	reply := step.Tree.Read(request, caller)
//
// It promises:
//
//   - Each znode has a parent, and every stat is what ZooKeeper would report.
//   - An ephemeral znode exists only while its session does. They end in one step.
//   - A session has one connection. No write of an older one follows an attach.
//   - The zxid only grows: by one for each change, a whole multi being one.
package znode
