// Package db extracts the replication status of databases managed by the built-in agents from the cluster
// state.
package db
