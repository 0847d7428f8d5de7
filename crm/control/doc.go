// Package control implements the controller, which runs on the cluster leader and turns the policy engine's
// plan into orders for the nodes.
//
// An order tells one node to perform one operation, such as starting a resource. The caller passes events to
// Step, such as a change of leader, membership or cluster state. Step returns effects for the caller to
// execute, such as proposing an order or setting a timer.
//
// The controller is a deterministic state machine. It takes events and the time and returns effects, without
// I/O, goroutines or a clock. Every order is proposed to the replicated log and takes effect only once a
// majority has it, so a deposed leader cannot issue orders.
//
// The whole plan is recomputed after every change. An action is ordered when its own prerequisites are
// complete, unless it is already in progress. Actions in progress are part of the state, so a new plan can
// keep, await or reverse them, and a slow start of one resource never delays the recovery of another. There
// is one exception to recomputing. If a plan has more orders than the nodes can accept together, the
// controller issues them in batches. It reuses the plan for the next batch as long as every operation returns
// the expected result.
//
// The controller never
//
//   - orders an operation to a node that is not a member;
//   - starts a resource that requires fencing on a node that no working fence device covers;
//   - begins a second fencing attempt while the node that executes the first attempt is alive.
package control
