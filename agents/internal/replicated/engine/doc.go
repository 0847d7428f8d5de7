// Package engine is a resource agent for a database with one primary and several replicas.
// The primary confirms a write to its client as soon as any one replica has received it.
// A [Dialect] supplies the commands of one product; all decisions are made here.
//
// Every server starts read-only and without a replication source. The agent's background watcher then
// compares the server's data with the primary's, and starts replication. These rules prevent the loss of
// acknowledged writes:
//
//   - The cluster state holds a record ([replicated.Record]) of the replicas that may have received a write.
//     A replica connects to the primary only after its current server process has been added to that record.
//   - Before a server is promoted, the agent disconnects and queries all replicas in the record. The server
//     then fetches any missing writes from the most advanced replica. If a listed replica has stopped, its
//     writes cannot be checked, so only the last primary may be promoted.
//   - A demotion records the old primary's final replication position, and the next primary must have reached
//     that position.
//   - A crashed primary is not restarted while a replica takes over, so no client or replica can read its
//     unacknowledged writes.
//   - A server's data is overwritten only if the primary has all of its writes, or if a failover left the others
//     behind and they have been set aside. See [watch.reconcile].
//   - Each data directory names the [generation] in which it was last compared, so a disk or a log that went back in
//     time shows even where positions were forgotten or used again.
package engine
