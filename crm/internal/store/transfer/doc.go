// Package transfer exports and imports the contents of the key-value store, for backups and for migration
// from etcd or ZooKeeper.
//
// All transfers use a [Stream]. Its source can be the local store (Dump), a backup (Read), an etcd server
// (Fetch), an etcd snapshot (ReadSnapshot) or ZooKeeper. Write saves a stream as lines of JSON, and Load
// splits it into pieces for the replicated log. Snapshot exports a store in etcd's format.
//
// A stream contains the sorted keys of one revision, followed by the ZooKeeper nodes (znodes). Entries owned
// by sessions are omitted, because their clients recreate them. At most one page of keys is held in memory.
package transfer
