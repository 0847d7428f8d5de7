// Package agents defines the interface of resource agents, which start, stop and monitor a resource on the
// local node.
//
// An [Agent] is the only component that acts on a resource, for example by mounting a file system or starting
// a systemd unit. It knows nothing about other nodes, quorum or placement. It executes a [Request] and
// returns a [Result] with the result codes and roles of the Open Cluster Framework (OCF) resource agent API
// 1.1, which the policy engine also uses.
//
// An agent may also implement [Watcher]. It then sends an [Event] when the resource may have changed, so that
// the caller can check the resource without waiting for the next periodic monitor.
//
// Package contract tests these guarantees for each class of agent:
//
//   - Starting a started resource and stopping a stopped resource both succeed.
//   - Stopping a resource that never existed succeeds.
//   - Run returns within the request's timeout, even if the operation hangs. By then, anything it started for
//     the operation has exited or is named in the result's reason.
//   - Monitor inspects the actual resource and never reports a cached state.
//   - Stop succeeds even after the agent was killed in the middle of an operation.
//
// An agent never retries, fails over or fences. The cluster makes those decisions.
package agents
