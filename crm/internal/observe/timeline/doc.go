// Package timeline reads a node's history for people and watchers: past events, new ones as they come, what
// each version of the configuration changed, and for how long a failover took services away.
package timeline
