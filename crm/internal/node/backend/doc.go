// Package backend defines the interfaces through which the API server calls the local daemon, and provides
// the catalog of the node's agents.
package backend
