// Package accounts says who is at the other end of a Unix socket.
//
// The kernel gives the numbers of the user and the groups that the process had when it
// connected (SO_PEERCRED and SO_PEERGROUPS, see unix(7)). A static binary finds names only in
// /etc/passwd and /etc/group, so [Names] asks getent(1) for the others: it knows LDAP and sssd.
package accounts
