// Package keys has the commands for the applications' store: crm kv, crm zk, and the store's part of a backup.
//
// They speak the JSON form of etcd's API through the API's client, so they work wherever that does.
package keys
