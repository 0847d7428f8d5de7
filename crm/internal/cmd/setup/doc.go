// Package setup has the commands that make a cluster, run its daemons and give access to it.
package setup
