// Package lbcheck asks the nodes about the servers, ports and firewalls of virtual servers before a change.
package lbcheck
