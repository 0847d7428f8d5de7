// Package lbservice connects the virtual server agent to the daemon, and watches the firewall.
package lbservice
