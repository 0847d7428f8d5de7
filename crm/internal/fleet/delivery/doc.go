// Package delivery installs the cluster's managed files and secrets on the local node and keeps them up to
// date.
//
// In the node's state directory, files/ holds a record of each managed file. replaced/ keeps, for each path,
// the first and the latest overwritten version that the cluster did not write itself. carried/ holds secret
// values for nodes that return or join later.
//
// A journal records unfinished changes, with backups of the previous files, so that an interrupted or
// rejected change can be rolled back, even after a daemon restart.
package delivery
