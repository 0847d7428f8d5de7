// Package core implements the logic of cluster membership: failure detection, leader election and the
// replicated Raft log.
//
// It uses no I/O, clock, goroutines, global state or logging. Node is the state machine of one member: Step
// takes an input and the time, and returns effects. The runtime in package membership executes them; a
// simulator can do the same with virtual time, and then one seed gives one run.
//
// Inputs include timer ticks, received packets, proposals and completed disk writes. Effects ask the caller
// to send a packet, write to disk or apply a committed entry, for example. A Node combines a failure
// detector, a Raft instance and the member list, and ensures that each proposal is applied at most once.
//
// Detection (detector.go, verdict.go). Members send each other a heartbeat per link every 100 ms, each
// listing the peers that the sender can hear. Together these lists form the connectivity matrix. A link is up
// after two answered heartbeats and down after five missing ones. A member is suspect after 0.8 s without
// evidence that packets pass in both directions. The leader declares it lost after the failure timeout if no
// live member still hears it. verdict.go describes the rule for a member that only some peers can hear.
//
// Detection has these special cases:
//   - A member that was itself paused for more than 300 ms disregards the heartbeats that it missed. It waits
//     one full detection period before it suspects any peer.
//   - A member may send heartbeats although its TCP streams are broken or its disk hangs. It cannot take
//     orders then, so after a while it is treated as silent (stall.go).
//   - If a daemon is silent but its machine still answers connection attempts, the daemon may only be
//     restarting. It gets a longer timeout (probe.go).
//   - If the failure timeout is below a second, heartbeats and elections are faster (election.go).
//
// Consensus (agree.go, apply.go, propose.go). Raft runs with PreVote, CheckQuorum and asynchronous storage
// writes. While a write is pending, its age is tracked, timers keep running and independent messages are
// sent. Acknowledgements and votes wait for the write, and a committed entry is applied only once its commit
// index is on disk (rule R0 in docs/dev/membership.md).
//
// Disk. If a leader's disk write has been pending for a second, it transfers leadership. After two seconds it
// stops sending, so that the others elect without it. A follower with a hanging disk does not stand for
// election. A failed write is fatal.
//
// Roster (roster.go, command.go, lead.go). Commands change the roster (the member list), and the leader
// updates the Raft configuration to match, one change at a time: a new member becomes a learner, and a voter
// once it has caught up. A member that is being removed first leaves the Raft configuration, because that
// change may need its vote. Only then is it barred from the cluster.
//
// Two voters (readmission.go, takeoverright.go, takeover.go). Neither voter is a majority alone. When one
// stops responding, the survivor has it fenced. Removing the fenced member from the voters needs that
// member's acknowledgement, so the survivor supplies it on the member's behalf, and then continues alone. The
// fenced member returns as a learner. A member may take over only while it is certain to have every
// acknowledged entry; those files and docs/dev/membership.md give the conditions.
//
// Half of four or six voters can take over together in the same way (half.go).
//
// With an even number of voters, a witness (a member that runs no resources) adds a vote, if the cluster has
// one (witness.go). docs/dev/membership.md explains when it votes.
//
// Data loss and permanent loss of quorum (disk.go, era.go, recover.go). Members remember how much of the log
// their peers had stored, and refuse to readmit a peer that returns with less, because it has lost data. If
// the majority is permanently lost, an operator can make one member start a new era (generation) of the log.
// See docs/dev/membership.md.
//
// Limits: up to seven members vote. There are no leases: a member that needs to know that
// it is still part of the cluster reads the log (docs/dev/fencing.md).
package core
