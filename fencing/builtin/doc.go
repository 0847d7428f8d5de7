// Package builtin is the single entry point for running fence devices. It dispatches short names such as
// "ipmi" to built-in devices, and names such as "fence_ipmilan" to external programs through package agent.
//
// Both kinds use the same requests and results, so callers need not distinguish them. [Agents] validates each
// request against the device's metadata, sets the deadline, redacts secrets from the output, and converts a
// panic into a failure.
//
// The caller chooses which node to fence and which devices to use.
//
// Usage:
//
//	agents := builtin.New(agent.DefaultRunner())
//	r := agents.Run(ctx, agent.Request{Agent: "ipmi", Action: fencing.Off,
//		Params: map[string]string{"ip": "10.0.9.13"}, Timeout: time.Minute})
//
// To add a device, implement [Device] and register it in [New].
package builtin
