// Package agent runs external fence agents, the programs that power off or isolate a node through the
// standard fence-agents API.
//
// An agent reads "name=value" lines, such as "action=off", from standard input. It responds with an exit code
// and, for some actions, with output:
//
//   - "off", "on", "reboot", "monitor" and "validate-all" exit with 0 on success.
//   - "status" exits with 0 if the node is on and 2 if it is off. Any other code means that the state is
//     unknown.
//   - "list" prints a line of the form "plug,alias" for each machine that the device controls.
//   - "metadata" prints an XML description of the agent.
//
// Parameters are passed only on standard input, never in arguments or the environment. Secret values never
// appear in results, errors or logs. The first 64 KiB of output are kept. Each agent runs in its own process
// group, which is killed at the deadline (SIGTERM, then SIGKILL) and cleaned up after the agent exits. A
// child that keeps the output open does not delay the result. Every failure is reported in the [Result].
//
// The caller chooses which node to fence and which devices to use.
//
// Usage:
//
//	runner := agent.DefaultRunner()
//	r := runner.Run(ctx, agent.Request{Agent: "fence_ipmilan", Action: fencing.Off,
//		Params: map[string]string{"ip": "10.0.9.13"}, Timeout: time.Minute})
package agent
