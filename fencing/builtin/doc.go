// Package builtin holds the fence devices that are part of this program, and is the single
// entry point for all fence agents: these by their short names ("ipmi"), and the installed
// programs of package agent by theirs ("fence_ipmilan").
//
//	executor, daemon ── Agents ─┬─ Device: ipmi, …    in this process
//	                            └─ agent.Runner       one program for each request
//
// A device answers the same requests by the same results as a program does, so
// that nobody above has to know which of both it is. [Agents] checks what it is
// asked against the device's metadata, sets the deadline, replaces secrets in
// all that the device says, and turns a panic into a failure.
//
// It never decides anything, as package agent.
//
// Usage:
//
//	agents := builtin.New(agent.DefaultRunner())
//	r := agents.Run(ctx, agent.Request{Agent: "ipmi", Action: fencing.Off,
//		Params: map[string]string{"ip": "10.0.9.13"}, Timeout: time.Minute})
//
// To add a device, write a type that is a [Device] and name it in [New].
package builtin
