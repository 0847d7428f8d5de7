// Package hostagent is a fence device for the simulated hosts of tests, the demo and "crm lab", whose power
// is controlled by an external process.
//
//	fence agent (Main) ── unix socket, JSON lines ── Serve ── Power ── hosts
//	fence_hosts: stdin protocol of the fence-agents API      (Faulty in between)
//
// [Main] is the agent. Like other fence agents, it reads its parameters ("socket" and "plug") from standard
// input, and returns only when the host is off or on. [Serve] is the server, and delegates to a [Power]
// implementation. [Memory] is an in-memory implementation. [Faulty] makes a device misbehave: slow, late,
// hanging, refusing, lying; faults are set from code or over the same socket ([Client.SetFault]).
//
// As with a real device, a received request is executed even if the agent that sent it has exited.
//
// Usage:
//
//	go hostagent.Serve(ctx, listener, &hostagent.Faulty{Power: hosts})
//	os.Exit(hostagent.Main(os.Stdin, os.Stdout, os.Stderr, os.Args[1:]))
package hostagent
