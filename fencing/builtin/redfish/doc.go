// Package redfish is a fence device that controls a machine's power through the Redfish API of its management
// controller, without the external fence_redfish program.
//
// The device logs in over HTTPS, finds the machine among the controller's systems, and reads or changes its
// power state. Responses are subject to a timeout and a size limit.
//
// A machine counts as off only when the controller reports "Off". The device never requests a graceful
// shutdown, which a hung system would ignore, and never guesses among several systems. The password is sent
// only to the configured host, regardless of links and redirects.
package redfish
