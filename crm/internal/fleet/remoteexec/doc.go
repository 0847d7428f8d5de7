// Package remoteexec executes one-off requests on cluster nodes: running a command, uploading a file or
// downloading a file.
//
// The daemon that receives a request records an audit entry and forwards the request to each target node.
// There, a [Host] executes it, and sends back progress reports and a final outcome.
//
// Only a request's audit entry is replicated. A request therefore needs no quorum, and is cancelled when its
// connection closes.
//
// Invariants:
//
//   - A node executes a request at most once. If the connection breaks, the outcome is Unknown.
//   - The node logs the caller's identity before it acts.
//   - When a command's outcome is reported, all its processes have exited, or the outcome states otherwise.
//   - A file is replaced atomically, and only if it matches the sender's checksum.
package remoteexec
