// Package lsb runs init scripts, /etc/init.d/NAME, and finds out how a node runs a service.
//
//	lsb:NAME      ─▶ /etc/init.d/NAME ACTION ─▶ exit code of the Linux Standard Base ─▶ Code
//	service:NAME  ─▶ the systemd unit NAME, or else the init script
//
// The codes are those of "Init Script Actions" (LSB core 5.0, chapter 22.2): of a status,
// 0 is running, 1 to 3 are not, and anything else is unknown, and so a failure. A 1 or 2 that comes
// with an error of the shell says nothing about the service.
//
// It promises more than the standard: a stop has succeeded when a look afterwards finds
// nothing running, because some scripts end before their service does. An init script takes no
// parameters, and can not be watched: a monitor is all that notices that its service has died.
package lsb
