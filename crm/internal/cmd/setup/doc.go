// Package setup implements the crm commands that create a cluster, run its daemons and manage access to it.
package setup
