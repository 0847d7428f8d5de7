// Package postgres runs one PostgreSQL server of a primary with its streaming
// replicas: a promotable clone has one instance on each node.
//
// An instance always starts as a replica. Promote makes a primary of it, demote a
// replica again. What the others need to know of a primary stands in the cluster's
// log, in one attribute of the whole cluster, the [Record]:
//
//	{"primary": "n1", "may": ["n2"], "system": "76420…", "timeline": 4}
//
// # The promise
//
// With replication "sync" or "strict", what a client was told to be committed is on
// the next primary. It rests on one rule: a node stands in Record.May only while
// every commit waits for it. So the primary
//
//   - takes a node out of the record before commits stop waiting for it, and
//   - puts a node into the record after commits wait for it, and after it has all
//     that was committed before.
//
// [next] holds both; promote refuses a node that is neither the last primary nor in
// the record. Where the log has no majority the record can not be changed, and
// commits wait: a primary that was cut off confirms nothing that the next one lacks.
// The agent sets synchronous_commit for the server; a session that lowers it gives up the promise.
//
// With "async" a node stands in the record while it is at most max-lag behind.
//
// A node that is promoted first asks the other replicas, and takes from them what it
// lacks. So none of them has to be made anew, and a planned move loses nothing in any mode.
//
// # The return of a primary
//
// A server whose data went another way than the new primary's is rewound
// (pg_rewind), or copied anew (pg_basebackup), as the parameter return says. An empty data
// folder is filled by a copy. Both go on in the background while the cluster takes the
// instance for a started replica: a copy of hours must not hold up a failover between the others.
// Another database, one with another system identifier, is never touched. Neither is a folder
// that has never been the cluster's primary or followed it: cloned machines share the identifier.
//
// # The first primary
//
// Without a record, a node gets a promotion score only if all others are known to have no data, or the
// parameter first names it.
//
// Until then no server reads the WAL archive, so a restored backup stays as it was.
//
// What is assumed of PostgreSQL is in its documentation, versions 13 to 18: "High
// Availability, Load Balancing, and Replication", "Streaming Replication Protocol",
// pg_rewind, pg_basebackup, pg_controldata.
package postgres
