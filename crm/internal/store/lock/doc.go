// Package lock ensures that a lock taken by 'crm lock' is released only after the holder's processes have
// exited.
//
// The client opens a session in the key-value store and waits for the lock. It then tags its own process as
// belonging to the session, so that the daemon can find it. The client sends a keepalive to confirm that it
// still holds the lock, starts the command, and removes its own tag. To revoke the lock, the daemon marks the
// session as Ending, kills the session's processes, and reports that they are gone.
//
// A command starts only after a successful keepalive sent while its client was tagged. Keepalives are refused
// once the session is Ending, and the daemon searches for processes after that point. It therefore always
// finds either the command or the client that might still start it.
//
// All state is stored in the session, so a restarted daemon resumes a revocation.
package lock
