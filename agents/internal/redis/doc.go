// Package redis is the [engine.Dialect] of Redis and Valkey.
//
// Redis has no read-only switch, so every server but the primary demands an impossible number of replicas for a write.
// A detached server is a replica of port 0: it keeps its position, expires no keys and feeds no other replica.
//
// The assumptions are documented at redis.io under "Redis replication", "Redis persistence", INFO and CLIENT PAUSE.
package redis
