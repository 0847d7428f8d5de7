// Package signin decides who a remote caller is. It is the HTTPS server for people, in front of
// the API and the dashboard.
//
//	browser, curl, crm ─ TLS ─▶ Server ─ api.Person ─┬─▶ /v1/…  the API
//	                                                 └─▶ /…     the pages
//
// A caller shows a client certificate, a session's cookie, or a session's token as bearer.
// A certificate counts only while the replicated state lists its key. A token counts only
// while the nodes that signed it are members. Neither check needs a quorum. What a person
// may do is decided by the API.
//
// [Loopback] serves the same pages on a local port, through a client's connection.
package signin
