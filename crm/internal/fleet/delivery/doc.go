// Package delivery installs the cluster's managed files and secrets on the local node and keeps them up to
// date.
//
// The package uses three subdirectories of the node's state directory:
//   - files/ holds a record of each managed file.
//   - replaced/ holds backups. When the cluster overwrites content that it did not write itself, it keeps the
//     first and the latest such version of each path.
//   - carried/ holds secret values for nodes that return or join later.
//
// A journal records unfinished changes, with backups of the previous files, so that an interrupted or
// rejected change can be rolled back, even after a daemon restart.
package delivery
