// Package scheduler decides when jobs fire and where their runs go. It runs on the leader, beside the controller.
//
//	state + the controller's decision + time ─▶ Plan ─▶ orders ─▶ log
//
// Invariant: jobs never move or stop a service, or delay a failover. They are no input of the policy engine; they follow
// its decision, and leave a node that the decision has made wrong for them.
//
// All that matters is in the log. A new leader only begins its rate and the wait for a drain anew.
package scheduler
