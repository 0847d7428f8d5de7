// Package lsb runs init scripts (/etc/init.d/NAME) as cluster resources, and detects whether a service has a
// systemd unit or an init script.
//
// The resource "lsb:NAME" always uses the init script. The resource "service:NAME" uses the systemd unit of
// that name if there is one, and the init script otherwise.
//
// Exit codes follow "Init Script Actions" (LSB core 5.0, chapter 22.2). For the status action, 0 means
// running, 1 to 3 mean stopped, and any other code is a failure. A broken script can also exit with 1 or 2,
// so these codes do not mean stopped if the shell printed an error.
//
// Some scripts exit before their service does, so a stop succeeds only when a later status check finds
// nothing running. Init scripts take no parameters and produce no events, so only a periodic monitor detects
// a crash.
package lsb
