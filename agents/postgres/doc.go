// Package postgres is the resource agent for a PostgreSQL primary and its streaming replicas. It runs as a
// promotable clone, a resource with one instance on each node, of which the cluster promotes one.
//
// An instance always starts as a replica. Promote makes it the primary, and demote makes it a replica again.
// The primary publishes its replication state in a cluster-wide attribute, the [Record]:
//
//	{"primary": "n1", "may": ["n2"], "system": "76420…", "timeline": 4}
//
// # Durability
//
// With replication "sync" or "strict", every commit acknowledged to a client is present on the next primary.
// Record.May lists the nodes that may be promoted, and a node is listed only while every commit waits for it.
// The primary therefore
//
//   - removes a node from the record before it stops waiting for that node's acknowledgements, and
//   - adds a node only after commits have begun to wait for it and it has received all earlier commits.
//
// [next] enforces both rules, and promote refuses a node that is neither listed nor the last primary. Without
// quorum the record cannot change and commits block, so an isolated primary acknowledges nothing that its
// successor lacks. The agent sets synchronous_commit for the server; a session that lowers it loses this
// guarantee.
//
// With replication "async", commits wait for no replica. A node is listed as long as its lag does not exceed
// the max-lag parameter.
//
// Before promotion, a node fetches any WAL that it lacks from the other replicas. No replica then needs
// rebuilding, and a planned switchover loses nothing in any mode.
//
// # Rejoining a former primary
//
// A server that has diverged from the new primary is rewound (pg_rewind) or replaced by a copy
// (pg_basebackup), according to the "return" parameter, if the gate in gate.go allows that. An empty data directory is filled by a copy. This
// work runs in the background while the instance is reported as a started replica, so that it cannot delay a
// failover between other nodes. The agent never modifies a database with a different system identifier.
// Because cloned machines share that identifier, it also never modifies a directory that has been neither
// this cluster's primary nor one of its replicas.
//
// # The first primary
//
// A new cluster has no record yet. A node then becomes eligible for promotion only if all other nodes are
// known to have no data, or if the "first" parameter names it.
//
// Until the first primary is chosen, no server reads the WAL archive, so a restored backup stays as it was.
//
// # A standby site
//
// With an [Upstream], no instance is promoted, and all of them follow the primary of another cluster
// asynchronously. A [Handover] says which of them may be promoted when the sites exchange their roles.
//
// The agent relies on these sections of the PostgreSQL documentation, versions 13 to 18: "High Availability,
// Load Balancing, and Replication", "Streaming Replication Protocol", pg_rewind, pg_basebackup,
// pg_controldata.
package postgres
