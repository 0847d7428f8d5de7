// Package redis implements [engine.Dialect] for Redis and Valkey, supplying the product-specific commands of
// their resource agent.
//
// Redis has no read-only switch, but it can refuse writes unless a minimum number of replicas is connected.
// On every server except the primary, the agent sets that minimum impossibly high. A server that is
// disconnected from the primary is told to replicate from port 0, which can never succeed. In that state it
// keeps its replication offset, expires no keys and sends no data to other replicas.
//
// The assumptions are documented at redis.io under "Redis replication", "Redis persistence", INFO and CLIENT PAUSE.
package redis
