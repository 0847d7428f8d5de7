// Package api implements the server and client of the cluster's HTTP API, which the command line, the
// dashboard and other nodes use.
//
// The API uses JSON. Callers are authenticated by kernel credentials on the local control socket, and by
// certificate on the cluster port. Each of the [Routes] specifies the [Role] that a [Person] needs, and
// whether other nodes may call it. This package routes and authorizes requests; package ops executes them.
//
// Any member accepts any request. When a change succeeds, it has been committed to the replicated log and
// applied on the responding node.
//
// Every error is an [Error]: a kind and a code that a program can branch on, and a sentence that says what to
// do. Every request has a size limit and a read timeout. No response reveals a secret that is written as
// secret("NAME").
package api
