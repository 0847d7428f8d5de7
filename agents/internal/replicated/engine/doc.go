// Package engine is a resource agent for a database with one primary, in which any replica may acknowledge a write.
// A [Dialect] supplies the commands of one product; all decisions are made here.
//
// Every server starts read-only and without a replication source. The agent's background watcher then
// compares the server's data with the primary's, and starts replication. These rules prevent the loss of
// acknowledged writes:
//
//   - A replica connects only after the [replicated.Record] in the cluster state lists its server process.
//   - A promotion disconnects and queries all replicas in the record, and fetches the writes that it lacks
//     from the most advanced one. If one of them has stopped, only the last primary may be promoted.
//   - A demotion records the final position, and the next primary must have reached that position.
//   - A crashed primary is not restarted while a replica takes over, so its unacknowledged writes reach
//     nobody.
//   - Data is replaced by a copy only if it is empty or was replicated by this cluster. See [instance.admit].
package engine
