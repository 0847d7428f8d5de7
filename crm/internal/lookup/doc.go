// Package lookup provides shared queries on the cluster's configuration and plan, such as which group
// contains a resource, where it runs, and which resources are moving or blocked.
package lookup
