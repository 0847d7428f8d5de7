// Package api is how everyone but the daemon itself talks to a cluster: the command line, the shell, the
// dashboard, other nodes.
//
// It is HTTP with JSON. It is served on the control socket, where the kernel says who asks, and on the nodes' own
// port, where a certificate does. Each route says which [Role] a [Person] needs for it, and whether members may
// ask ([Routes]). This package has the routes, the check of rights and the client. What a request means is
// decided below it, in package ops.
//
//	crm ──▶ Client ──▶ socket ──▶ Server ──▶ ops ──▶ Backend (the daemon) ──▶ log
//
// Any member answers every question and takes every change. A change that was answered with success is in the
// log, and applied on the node that answered.
//
// Every error is an [Error]: a kind and a code that a program can branch on, and a sentence that says what to do.
// Whatever a client sends is bounded in size and time. No answer shows a secret that is written as secret("NAME").
package api
