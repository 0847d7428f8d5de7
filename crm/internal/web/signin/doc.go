// Package signin implements the HTTPS server that authenticates remote users of the API and the dashboard.
//
// The server identifies each caller as an [api.Person]. It passes requests under /v1/ to the API, and all
// others to the dashboard.
//
// A caller presents a client certificate, or a session token in a cookie or a bearer Authorization header. A
// certificate is valid only while the replicated state lists its key. A token is valid only while the nodes
// that signed it are members. Neither check needs a quorum. The API performs authorization.
//
// [Loopback] serves the dashboard on a local port of the user's machine, and reaches the cluster through an
// existing API client.
package signin
