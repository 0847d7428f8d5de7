// Package sim runs a whole cluster in one goroutine under virtual time, breaks
// it in every way that a seed can think of, and checks after every event that
// the promises hold.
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
// The invariants are the product's promises, I1 to I39. docs/dev/testing.md lists them; here is
// what they come to:
//
//   - nothing runs twice, and nothing that was acknowledged is lost (I1 to I5);
//   - everything comes back by itself (I6);
//   - a machine is fenced for a reason of its own, in the boot that gave it (I7, I9);
//   - a service that is well is interrupted only by what concerns it (I10);
//   - a mistake costs no machine, and a resource that fails costs one at most (I11, I12);
//   - nothing loses what it stands on while it runs, nothing starts unprotected, and
//     nothing is touched in maintenance (I13 to I15);
//   - nothing starts on an unfit node while a fit one could take it (I16);
//   - applications see one order of their writes, miss no event, and lose no session or lock early (I19 to I28);
//   - a job's run happens once (I29 to I31), and a roll takes out only what the cluster can spare (I32 to I36);
//   - a service runs whenever it can, waits for nothing unrelated, and no clock moves the cluster's time (I37 to I39).
//
// A seed decides everything: equal seeds give equal traces, byte for byte.
// Modelled, because the real thing has goroutines or does I/O, are the daemon's
// drivers, the lanes of the executor, the network, the disk, and the power switch.
//
//	r := sim.Run(ctx, sim.Options{Seed: 7, Trace: os.Stdout})
//	fmt.Println(r.Violation)
package sim
