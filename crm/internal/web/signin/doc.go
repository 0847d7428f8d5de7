// Package signin implements the HTTPS server that authenticates remote users of the API and the dashboard.
//
//	browser, curl, crm ─ TLS ─▶ Server ─ api.Person ─┬─▶ /v1/…  the API
//	                                                 └─▶ /…     the pages
//
// A caller presents a client certificate, a session's cookie, or a session's token as bearer. A certificate
// is valid only while the replicated state lists its key. A token is valid only while the nodes that signed
// it are members. Neither check needs a quorum. The API performs authorization.
//
// [Loopback] serves the same pages on a local port, through a client's connection.
package signin
