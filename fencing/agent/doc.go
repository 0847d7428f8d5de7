// Package agent runs external fence agents, the programs that power off or isolate a node through the
// standard fence-agents API.
//
// An agent reads "name=value" lines, such as "action=off", from standard input. It responds with an exit code
// and, for some actions, with output:
//
//	off, on, reboot, monitor, validate-all   0: done; anything else: not done
//	status                                   0: on; 2: off; else: unknown
//	list                                     0: lines "plug,alias"
//	metadata                                 0: XML that describes the agent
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
