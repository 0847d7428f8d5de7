// Package mariadb is the resource agent for a MariaDB primary and its replicas. It runs as a promotable
// clone, a resource with one instance on each node, of which the cluster promotes one.
//
// An instance always starts as a read-only replica. Promote makes it the primary, and demote makes it a
// replica again. The primary publishes its replication state in a cluster-wide attribute, the [Record]:
//
//	{"primary": "n1", "system": "9f3c…", "with": ["n2/61ab…", "n3/07ce…"], "whole": true}
//
// # Durability
//
// Every commit acknowledged to a client is present on the next primary. Replication uses GTIDs and is
// semi-synchronous (AFTER_SYNC): a commit is acknowledged when any one replica has it in its relay log. The
// next primary therefore queries all replicas and fetches missing transactions from the most advanced one.
// This relies on three rules:
//
//   - A replica connects to a primary only after the record lists it in With, so an unlisted replica cannot
//     have acknowledged anything.
//   - An entry in With identifies one run of a server process. A restart discards the relay log, so a
//     restarted replica may have lost transactions that it acknowledged.
//   - Whole becomes false before commits stop waiting for replicas. It becomes true after commits wait again
//     and a replica has all earlier commits.
//
// [replicated.Next] enforces these rules. If Whole is false or a listed replica does not respond, only the
// last primary may be promoted. Without quorum the record cannot change and commits block, so an isolated
// primary acknowledges nothing that its successor lacks.
//
// A replica that cannot fetch missing transactions yields the promotion to the replica that has them; see
// [Agent.giveWay].
//
// # Rejoining a former primary
//
// A crashed primary may have unacknowledged transactions in its binary log. It waits until another server has
// taken over, and then starts with --init-rpl-role=SLAVE, which removes them. If its data has still diverged,
// it is replaced by a copy, provided that the "return" parameter allows it. An empty data directory is filled
// by a copy. The agent never modifies a different database, or a directory that it has never seen with this
// database's identifier.
//
// # A full disk
//
// A replica with a full disk stops receiving and withdraws from the record, so that no promotion waits for
// it; see [Agent.withdraw].
//
// # Delays and filters
//
// A replica must apply all commits promptly; see [Agent.stopAltered] and [replicated.Backlog]. A replica that
// has stopped applying them also withdraws.
//
// # Locks
//
// A replica blocked by a client's lock is degraded and ranks lower for promotion. The client's connection is
// closed only when writes depend on that replica: see [Agent.needed] and [Agent.releaseMeanwhile].
//
// # Root's login, and events
//
// A server that refuses root at the socket keeps running. A monitor reports the role that the server reports
// on another connection, and fails if there is none. Such a replica has no promotion score.
//
// The event scheduler is off from the start of a server until its promotion, and from its demotion on.
//
// # Copies
//
// A copy reads the rows from one snapshot and verifies them: see [load]. The old data stays until it is complete.
//
// # The package's server
//
// A server runs with the paths, the environment and the upgrade that its package would give it: see [Agent.locate],
// [settings.packagedUnit] and [Agent.upgrade]. A series that the agent does not know is not started.
//
// # Restored backups
//
// Manually restored data receives later commits only from a recorded primary; see [restored].
//
// # The first primary
//
// Without a record, a node gets a promotion score only if all others are known to have no data, or the
// "first" parameter names it.
//
// The agent relies on these sections of the MariaDB documentation, versions 10.6 to 12.3: "Semisynchronous
// Replication" with "Relay Log Durability", "Global Transaction ID", mariadbd options, mariadb-dump,
// "System-Versioned Tables", "Enhancements for START TRANSACTION WITH CONSISTENT SNAPSHOT", "Authentication
// Plugin - Unix Socket", ALTER EVENT, "Metadata Locking", "METADATA_LOCK_INFO Plugin".
package mariadb
