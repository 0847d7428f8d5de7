// Package redfish is a fence device that controls a machine's power through the Redfish API of its management
// controller, without the external fence_redfish program.
//
//	device.go   parameters
//	system.go   finds the system, reads its power state, resets it
//	client.go   HTTPS: login, limits on time and size, only ever to one host
//
// A machine counts as off only when the controller reports "Off". The device never requests a graceful
// shutdown, which a hung system would ignore, and never guesses among several systems. The password is sent
// only to the configured host, regardless of links and redirects.
package redfish
