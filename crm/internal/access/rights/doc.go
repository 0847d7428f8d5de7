// Package rights decides what a person may do.
//
// A [Table] is made from the acl blocks of a configuration. [Table.Of] adds up the roles of
// a user, of their groups and of a credential into one [Grant]. [Translate] gives the grant
// for one of Pacemaker's permissions, or says what to write instead.
//
// Roles only add rights, so a group whose name cannot be found never gives anybody more.
// The package is pure: who calls, and which request needs what, is the business of the API.
package rights
