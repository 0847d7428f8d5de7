// Package db reads the replication of the built-in databases out of the state.
package db
