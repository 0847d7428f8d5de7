// Package rollcmd implements "crm roll", which applies a change, such as an upgrade or reboot, to a few nodes
// at a time. The commands only submit requests and show progress; the cluster leader performs the work.
package rollcmd
