// Package transfer moves all keys out of a store and into one, for backups and imports.
//
//	kv.Store ──Dump──┐            ┌──Write──▶ lines of JSON
//	lines ────Read───┼─▶ Stream ──┤
//	etcd ─────Fetch──┤            └──Load───▶ pieces for the log
//	ZooKeeper ───────┘
//
// A stream has the keys of one revision in their order, and then the znodes. Those of sessions stay behind: their clients
// make them anew. Nothing here holds more than a page of keys in memory.
package transfer
