// Package filecmd implements "crm file" and "crm secret", which manage the files and secrets that the cluster
// distributes to its nodes.
package filecmd
