// Package timeline reads a node's history for people and watchers: past events, new ones as they come, and what
// each version of the configuration changed.
package timeline
