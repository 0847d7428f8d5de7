// Package callback answers the commands of Pacemaker, Corosync and pcs that resource agents,
// scripts and monitoring call: crm_mon, crm_resource, crm_attribute, cibadmin and the others
// that Tools lists.
//
//	agent ──> HA_SBIN_DIR/crm_master -v 100 ──> this program under that name ──> the daemon's socket
//	script ─> pcs resource disable web ───────> the same ──> crm resource stop web ──> the socket
//
// A database agent tells by them which of its copies is the best, and learns what
// the others said. Without an answer it can not promote anything.
//
// Promises:
//
//   - Options, output and exit codes are those of Pacemaker 2.1.5, Corosync 3.1 and pcs 0.11,
//     as their manuals describe them and as Debian's packages behave. What is not there is
//     refused with what replaces it, never half done.
//   - An agent's answer comes within seconds, or an error: an agent that waited for a
//     quorum would run into its own timeout, and be counted as failed.
//   - No agent changes the configuration's text. For others that is done by running crm, so
//     that the same checks apply.
package callback
