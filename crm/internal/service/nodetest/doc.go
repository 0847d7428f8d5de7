// Package nodetest finds the per-node health tests, such as periodic scripts, that location constraints use
// to place resources, and reads their results.
package nodetest
