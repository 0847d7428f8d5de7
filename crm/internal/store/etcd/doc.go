// Package etcd serves the store by etcd's v3 API, as gRPC and as JSON.
//
// It checks a request and the caller's rights, and passes it to the node's [replica.Service]; what a
// request means is decided in package kv. Where etcd has an error for a situation, its words are used,
// because clients go by them.
//
// [Server.Serve] is for a loopback address, whose callers may do everything. [Server.Answer] is for
// requests that the control socket or the cluster's port have authenticated.
package etcd
