// Package etcd exposes the cluster's key-value store through etcd's v3 API, as gRPC and as JSON.
//
// It validates and authorizes each request and passes it to the node's [replica.Service]; package kv
// implements the semantics. Errors use etcd's exact messages where they exist, because clients match on them.
//
// [Server.Serve] serves a loopback address, where callers are not authenticated and have full access.
// [Server.Answer] is for requests that the control socket or the cluster's port have authenticated.
package etcd
