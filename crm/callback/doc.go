// Package callback emulates the commands of Pacemaker, Corosync and pcs that resource agents, scripts and
// monitoring call: crm_mon, crm_resource, crm_attribute, cibadmin and the others that Tools lists.
//
// The crm binary emulates a command when it is invoked under that command's name, and sends the equivalent
// request to the local daemon. For example, "pcs resource disable web" has the effect of "crm resource stop
// web".
//
// Database agents need these commands to publish and compare the promotion scores of their replicas.
//
// Guarantees:
//
//   - Options, output and exit codes are those of Pacemaker 2.1.5, Corosync 3.1 and pcs 0.11, as their
//     manuals describe them and as Debian's packages behave. An unsupported request has no effect, and its
//     error names the replacement.
//   - An agent receives a result or an error within seconds, even without quorum. If the command waited for
//     quorum, the agent would time out and its resource would count as failed.
//   - Agents cannot edit the configuration text. Other callers' edits are made by running crm, so that the
//     same checks apply.
package callback
