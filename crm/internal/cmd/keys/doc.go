// Package keys implements the commands for the cluster's key-value store: "crm kv", "crm zk", and the store's
// part of a backup.
//
// They send the JSON form of etcd's API through the regular API client, so they work over any connection that
// the client supports.
package keys
