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
//   - The record's field Whole states that the listed replicas together have every acknowledged commit. The
//     primary clears it before switching to asynchronous replication. The primary sets it again once
//     replication is semi-synchronous and a replica has all earlier commits.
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
// taken over, and then starts with --init-rpl-role=SLAVE, which removes them; see [saveLogs]. If its data has
// still diverged, it is replaced by a copy, provided that the "return" parameter and [replicated.Instance.Gate]
// allow it. An empty data directory is filled by a copy. The agent never modifies a data directory unless it is
// empty or has previously held this database, as recognized by the database's identifier.
//
// # Comparing data
//
// The record can go back in time together with a disk, so the gate relies only on the servers' data: the GTIDs,
// a table of promotions (see [lineage]) and the names of the tables. See [Agent.compare].
//
// # A full disk
//
// A replica with a full disk stops receiving and withdraws from the record, so that no promotion waits for
// it; see [Agent.withdraw].
//
// # Delays and filters
//
// A replica that delays or filters replication could not take over with every commit. The agent stops
// replication that has such a setting; see [Agent.stopAltered]. A replica must also apply the commits that it
// has received promptly; see [replicated.Backlog]. If it stops applying them, it withdraws from the record.
//
// # Locks
//
// A replica blocked by a client's lock is degraded and ranks lower for promotion. The client's connection is
// closed only when writes depend on that replica: see [Agent.needed] and [Agent.releaseMeanwhile].
//
// # Root's login, and events
//
// The agent logs in as root through the Unix socket. If the server refuses that login, the agent leaves it
// running, and the monitor asks for its role over another connection. The monitor fails only if that does not
// work either. A replica that refuses root gets no promotion score, so it is not promoted.
//
// MariaDB's event scheduler runs only on the primary. It is off when a server starts, and is turned off again
// at demotion.
//
// # Copies
//
// To copy the primary's data to a replica, the agent reads all rows from one snapshot and verifies them; see
// [load]. The replica's old data is kept until the copy is complete.
//
// # Distribution packages
//
// The agent runs the server as the distribution's package would: with the same paths and environment, and
// with the same upgrade of the system tables; see [Agent.locate], [settings.packagedUnit] and
// [Agent.upgrade]. The agent refuses to start a MariaDB release series that it does not know.
//
// # Restored backups
//
// If an administrator restores a backup into a data directory, that server fetches later commits only from a
// primary that the record names; see [restored].
//
// # The first primary
//
// A new cluster has no record yet. A node then becomes eligible for promotion only if all other nodes are
// known to have no data, or if the "first" parameter names it.
//
// The agent relies on these sections of the MariaDB documentation, versions 10.6 to 12.3: "Semisynchronous
// Replication" with "Relay Log Durability", "Global Transaction ID", mariadbd options, mariadb-dump,
// "System-Versioned Tables", "Enhancements for START TRANSACTION WITH CONSISTENT SNAPSHOT", "Authentication
// Plugin - Unix Socket", ALTER EVENT, "Metadata Locking", "METADATA_LOCK_INFO Plugin".
package mariadb
