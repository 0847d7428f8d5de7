// Package accounts identifies the user and groups of the process at the other end of a Unix socket.
//
// The kernel reports the user and group IDs that the process had when it connected (SO_PEERCRED and
// SO_PEERGROUPS, see unix(7)). A static binary finds names only in /etc/passwd and /etc/group, so [Names]
// resolves other IDs with getent(1), which supports LDAP and sssd.
package accounts
