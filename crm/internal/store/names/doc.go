// Package names maps service names to their current addresses, for service discovery.
//
// A [Table] holds the names of cluster resources, and is built from the cluster state without running the
// policy engine. [Table.Lookup] also returns services that applications have registered in the key-value
// store. Package dns serves both.
package names
