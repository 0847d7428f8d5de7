// Package lookup answers questions on a configuration, a placement or a decision that several rooms ask:
// what a resource is part of, where it runs, what moves, what is blocked.
package lookup
