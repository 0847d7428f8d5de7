// Package mariadb runs one MariaDB server of a primary with its replicas: a promotable clone has
// one instance on each node.
//
// An instance always starts as a replica, read-only. Promote makes a primary of it, demote a
// replica again. What the others need to know of a primary stands in the cluster's log, in one
// attribute of the whole cluster, the [Record]:
//
//	{"primary": "n1", "system": "9f3c…", "with": ["n2/61ab…", "n3/07ce…"], "whole": true}
//
// # The promise
//
// What a client was told to be committed is on the next primary. The servers replicate with GTIDs
// and semi-synchronously (AFTER_SYNC): a commit is confirmed when one replica, whichever, has it in
// its relay log. So all that was confirmed is on one replica or another, and the next primary asks
// every one of them and takes what it lacks from the one that has most. Three rules make that hold:
//
//   - A replica connects to a primary only after the record names it in With. So no replica that
//     is not asked can have confirmed anything.
//   - A name there is that of one run of a server. A replica forgets at its restart what stands in
//     its relay log only, so one that was restarted can not answer for what it has confirmed.
//   - Whole becomes false before commits stop waiting for replicas, and true after they wait again,
//     and a replica has all that was committed before.
//
// [replicated.Next] holds them; promote refuses where the record is not whole, or a replica of With does not
// answer, and then only the last primary may be primary again. Where the log has no majority the
// record can not be changed, and commits wait: a primary that was cut off confirms nothing that the
// next one lacks.
//
// A replica that can not fetch what it lacks leaves the promotion to the one that has it: see [Agent.giveWay].
//
// # The return of a primary
//
// A primary that died may have transactions in its binary log that no replica confirmed. It waits
// until another one has taken over, and then starts with --init-rpl-role=SLAVE, by which the server
// removes them. Data that went another way all the same is copied anew, if the parameter return
// says so. An empty data folder is filled by a copy. Another database is never touched, and neither is a
// folder that the agent has never seen with the identifier of this one.
//
// # A full disk
//
// A replica without room stops receiving and gives up its run, so that no promotion waits for it: see [Agent.withdraw].
//
// # Delays and filters
//
// A replica has to apply all commits, and soon: see [Agent.stopAltered] and [replicated.Backlog]. One that has stopped
// applying gives up its run, too.
//
// # Locks
//
// A replica that a client's lock keeps from applying is degraded and ranks lower. The holder's connection is ended
// only when writes depend on that replica: see [Agent.needed] and [Agent.releaseMeanwhile].
//
// # Root's login, and events
//
// A server that refuses root at the socket keeps running. A monitor reports the role that the server
// itself tells on another connection, and fails if there is none. Such a replica has no promotion score.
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
// Data that somebody has put into the folder gets later commits only from a recorded primary: see [restored].
//
// # The first primary
//
// Without a record, a node gets a promotion score only if all others are known to have no data, or the
// parameter first names it.
//
// What is assumed of MariaDB is in its documentation, versions 10.6 to 12.3: "Semisynchronous
// Replication" with "Relay Log Durability", "Global Transaction ID", mariadbd options, mariadb-dump,
// "System-Versioned Tables", "Enhancements for START TRANSACTION WITH CONSISTENT SNAPSHOT",
// "Authentication Plugin - Unix Socket", ALTER EVENT, "Metadata Locking", "METADATA_LOCK_INFO Plugin".
package mariadb
