// Package balance implements the virtual_server resource agent, a load balancer in the kernel. It distributes
// connections to an address across backend servers, and excludes servers that fail their health checks.
//
// The node that runs the resource is called the director. The daemon forwards no traffic itself. It keeps the
// kernel's table up to date, and records each server's verdict (healthy or failed) in the replicated log. The
// table, in nftables or IPVS, maps hash buckets, called slots, to servers. It is computed from the resource's
// parameters and from each server's verdict and weight. An administrator can drain a server, which lets its
// connections finish but sends it no new ones.
//
// Invariants:
//
//  1. A change affects no established connection, except those to a failed or removed server.
//  2. Some settings rely on a client's slot to find its server again, for example after a change of director.
//     With those settings, a change to one server reassigns only the slots that this server gains or loses.
//  3. No new connection goes to a failed or drained server while another is healthy. If none is healthy, the
//     all-failed parameter applies.
//  4. Directors with the same servers, settings and verdicts have the same table.
//  5. A verdict changes only after several consecutive checks agree. The parameters fail-after and pass-after
//     set their number. A restart, reload or takeover does not count as a result.
//  6. Stop leaves nothing in the kernel, and restarting the daemon does not change how packets are routed.
package balance
