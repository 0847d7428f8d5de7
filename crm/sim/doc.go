// Package sim is a deterministic cluster simulator. It runs all nodes in one goroutine under virtual time,
// injects random faults, and checks invariants after every event.
//
//	seed ─▶ faults (a list, so that it can be shortened)
//	          │
//	events ─▶ hosts: power, disk, agents         the ground truth
//	            └ daemons: membership/core, crm/state, crm/control, policy,
//	              executor.Ledger, MonitoredResources and Runs, fencing.Operation, fenceloop: the code that the daemon runs
//	          │
//	          ▼
//	        invariants after every event; everything runs when the faults are over
//
// docs/dev/testing.md lists the numbered invariants. In summary:
//
//   - nothing runs twice, and nothing that was acknowledged is lost (I1 to I5);
//   - the cluster recovers automatically (I6);
//   - a machine is fenced only for its own fault, and only during the boot in which the fault occurred (I7,
//     I9);
//   - a healthy service is not interrupted by unrelated events (I10);
//   - an operator's mistake gets no machine fenced, and a failing resource at most one (I11, I12);
//   - no running resource loses a dependency, nothing starts without fencing protection, and nothing is
//     touched in maintenance (I13 to I15);
//   - nothing starts on an unfit node while a fit one could take it (I16);
//   - applications see one order of their writes, miss no event, and lose no session or lock early (I19 to
//     I28);
//   - a job's run happens once (I29 to I31), and a rolling update takes down only nodes that the cluster can
//     spare (I32 to I36);
//   - a service runs whenever it can, waits for nothing unrelated, and no clock moves the cluster's time (I37
//     to I39).
//
// The same seed always produces the same trace, byte for byte. Components that use goroutines or I/O are
// replaced by models: the daemon's loops, the executor's queues, the network, the disk and the power switch.
//
//	r := sim.Run(ctx, sim.Options{Seed: 7, Trace: os.Stdout})
//	fmt.Println(r.Violation)
package sim
