// Package delivery keeps the files and secrets of one node as the cluster wants them.
//
// In the state folder, files/ has a record for each file, replaced/ the first and the last file of each path that the cluster has
// replaced without having placed it, and carried/ the values of secrets for nodes that return or join.
package delivery
