// Package nodetest finds the per-node health tests, such as periodic scripts, that location constraints use
// to place resources, and reads their results. For example, a script tests a proxy on every node and stores
// the result in a node attribute. A constraint on that attribute keeps a virtual IP address on a node where
// the proxy works.
package nodetest
