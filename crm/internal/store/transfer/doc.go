// Package transfer exports and imports the contents of the key-value store, for backups and for migration
// from etcd or ZooKeeper.
//
//	kv.Store ──Dump──┐            ┌──Write──▶ lines of JSON
//	lines ────Read───┼─▶ Stream ──┤
//	etcd ─────Fetch──┤            └──Load───▶ pieces for the log
//	ZooKeeper ───────┘
//
// A stream contains the sorted keys of one revision, followed by the ZooKeeper nodes (znodes). Entries owned
// by sessions are omitted, because their clients recreate them. At most one page of keys is held in memory.
package transfer
