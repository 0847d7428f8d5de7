// Package etcd exposes the cluster's key-value store through etcd's v3 API, as gRPC and as JSON.
//
// It validates and authorizes each request and passes it to the node's [replica.Service]; package kv
// implements the semantics. Errors use etcd's exact messages where they exist, because clients match on them.
//
// [Server.ServePort] serves a listen address or a port of the etcd block, and checks networks and certificates.
// [Server.Answer] is for requests that the control socket or the cluster's port have authenticated.
package etcd
