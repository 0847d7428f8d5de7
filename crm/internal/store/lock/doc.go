// Package lock guards the locks of 'crm lock': it ends a holder's processes, and only then frees the lock.
//
//	client: join, await, tag itself, renew, start the command, untag itself, …, release
//	daemon: revoke (the session is Ending), end the processes, gone
//
// Invariant: a command starts only after a keepalive that its client has sent while it was tagged.
// The log refuses keepalives once a session is Ending, and the guard says "gone" only if it has
// found no process after that entry. So it finds the command, or the client that may still start it.
//
// All that a guard needs is in the session. A restarted daemon goes on where the last one was.
package lock
