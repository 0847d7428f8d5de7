// Package membership provides a cluster's failure detection, leader election and replicated log. Package core
// contains the logic, and this package performs its I/O. One goroutine passes incoming packets to core.Node,
// sends the resulting messages, and delivers committed entries to the [Application]. A second goroutine
// writes and syncs the log and snapshots.
//
// Usage:
//
//	err := membership.Bootstrap(dir, membership.Init{ClusterName: "shop", Self: me}) // once
//	cfg := membership.DefaultConfig()
//	cfg.Dir, cfg.RunDir, cfg.Transport, cfg.App = dir, "/run/holdfast", transport, app
//	m, err := membership.Open(ctx, cfg)
//	out, err := m.Propose(ctx, data) // applied on this node when it returns
//
// Guarantees:
//
//   - A proposal that Propose reported as done is on the disks of a majority and survives any failure that
//     leaves a majority intact. It is applied at most once, even if it was sent twice.
//   - The errors of Propose distinguish a proposal that was certainly not applied from one whose outcome is
//     unknown (core.ErrOutcomeUnknown).
//   - The counters of host boots and daemon starts (incarnations) are on disk before the first packet leaves:
//     a restarted daemon and a rebooted host can be told apart, and late packets of an earlier run are
//     ignored.
//   - A starting daemon can call Speak to send heartbeats while it reads its log. It does not otherwise
//     participate until the log is read; see core.Voice.
//   - A member that cannot trust its disk or its log shuts down and sends no more packets; Done signals the
//     shutdown and Err returns the cause. It never retries a failed fsync.
//
// The package never concludes that a lost member is off, which requires fencing, and never acts without a
// majority. It uses wall-clock time only to expire join tokens.
package membership
