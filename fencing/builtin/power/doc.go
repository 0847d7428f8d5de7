// Package power implements the standard fence actions for any device that can query and switch a machine's
// power.
//
//	off, on   switch, then poll until the machine reaches that state
//	reboot    off, verified; then on
//	status    ask once
//	monitor   ask once; any answer will do
//
// Only the reported power state determines success. An off action fails if the device acknowledges it but the
// machine stays on, and succeeds if the device returns an error but the machine is off.
//
// Usage:
//
//	return power.Run(ctx, req, d.Metadata(), session) // a Switch
package power
