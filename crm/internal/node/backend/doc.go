// Package backend is what the API asks of the daemon that it speaks for, and the catalog of that node's agents.
package backend
