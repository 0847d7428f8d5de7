// Package boltfile reads and writes the file format of bbolt, which etcd uses for its database and snapshots.
//
// The bbolt library does not fit either task. It writes only to a file, which would compete with the
// replicated log for disk space, and it maps files into memory and panics if they are damaged. This
// package writes to a stream and checks every offset that it reads. It supports little-endian files
// without nested buckets.
package boltfile
