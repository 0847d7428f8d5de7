// Package power implements the standard fence actions for any device that can query and switch a machine's
// power.
//
// The actions "off" and "on" switch the power, and poll until the machine reaches that state. "reboot"
// switches the machine off, verifies that it is off, and switches it on. "status" queries the power state
// once. "monitor" tests the device with the same query, and succeeds whether the machine is on or off.
//
// Only the reported power state determines success. An off action fails if the device acknowledges it but the
// machine stays on, and succeeds if the device returns an error but the machine is off.
//
// Usage:
//
//	return power.Run(ctx, req, d.Metadata(), session) // a Switch
package power
