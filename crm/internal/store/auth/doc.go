// Package auth holds the users and roles of etcd's Auth service, and decides what a client may do. It performs no I/O.
//
// A [State] is an immutable part of the replicated store, and a [Change] produces its successor.
// [State.Access] combines a client's credentials, its roles and the configured spaces into one [Access].
// The package never sees a password, only bcrypt hashes. Errors are etcd's gRPC statuses.
package auth
