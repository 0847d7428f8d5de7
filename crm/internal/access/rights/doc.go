// Package rights implements role-based access control for the API.
//
// A [Table] is made from the acl blocks of a configuration. [Table.Of] combines the roles of a user, of their
// groups and of a credential into one [Grant]. [Translate] converts a Pacemaker permission to a grant, or
// suggests a replacement.
//
// Roles only add permissions, so a failed group lookup never increases access. The package performs no I/O.
// The API authenticates callers and defines the permission that each request requires.
package rights
