// Package nodelog reads the log of this node's daemon, for reports.
//
// Under systemd that is the journal, which also has the lines from before a reboot. Anywhere
// else, and where the journal can not be read, it is the [Tail] that the daemon keeps in memory.
package nodelog
