// Package witness is the daemon of a machine that votes in other machines'
// clusters and runs nothing itself: "crm witness run".
//
//	err := witness.Run(ctx, cfg, ready)
//
// Two nodes, or four, that are cut into halves cannot tell which half may go on. A witness
// in a third place can: it is a member with a log of its own, and its vote makes their
// number odd. One daemon serves any number of clusters behind one port; each of them
// ([clusterMember]) has its own identity, log and counters in a folder named by the
// cluster's id, and none of them can harm another one.
//
//	daemon.go   the clusters that it serves, joining and leaving
//	member.go   one cluster: from its files to its end, and its state, which a witness keeps and does not read
//	status.go   what systemd is told
//
// When the vote counts, and why the witness never leads for long, is said in
// membership/core and docs/dev/membership.md.
package witness
