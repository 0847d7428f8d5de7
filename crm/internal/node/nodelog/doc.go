// Package nodelog reads the local daemon's log messages for diagnostic reports.
//
// Under systemd it reads the journal, which includes messages from before a reboot. If the journal is
// unavailable, it reads the [Tail] that the daemon keeps in memory.
package nodelog
