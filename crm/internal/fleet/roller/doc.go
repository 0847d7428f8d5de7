// Package roller decides on the next step of a roll. It runs on the leader, beside the controller, which never
// waits for it. Pure.
//
// All progress is in the state. A new leader only begins its time limits and the settle time anew.
//
// Invariants:
//
//   - No more nodes are out than the roll allows, and a node is out until it is well again.
//   - A wave begins only if the majority holds without it, no service would end, and no rule refuses its standby.
//     That is asked anew for each wave. The majority is asked once more between the drain and the command.
//   - After the first failure, anywhere in the cluster, nothing more is taken out.
package roller
