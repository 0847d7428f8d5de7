// Package adopt moves a running cluster from Pacemaker to Holdfast, and back, while its
// services keep running. The operator runs one command on each node.
//
// When migrating to Holdfast, the first node inspects the cluster, puts Pacemaker into maintenance mode and
// creates the Holdfast cluster. Each node then joins, saves Pacemaker's configuration (the CIB), disables and
// stops Pacemaker, and copies its node attributes. The last node commits the configuration, lets Holdfast
// detect the running resources, and turns maintenance mode off.
//
// When migrating back, the first node puts Holdfast into maintenance mode. Each node then exports the CIB,
// stops Holdfast permanently and starts Pacemaker. The last node waits until Pacemaker has detected the
// running resources, and turns maintenance mode off.
//
// The two cluster managers are never active simultaneously, even after an interruption or reboot:
//
//   - Holdfast gets its configuration only after every node has reported that Pacemaker is stopped there and
//     cannot start at boot. Until then it has nothing to act on.
//   - Pacemaker starts on a node only after the node's Holdfast identity has been removed, so that it cannot
//     rejoin, and only with a configuration (CIB) in maintenance mode. Maintenance ends when all nodes are
//     online in Pacemaker.
//   - The new manager leaves maintenance only if its plan contains no start, stop, promotion or demotion, or
//     if the operator accepts the plan.
//
// Every step can be repeated. Progress is read from the CIB, from attributes of the Holdfast cluster, and
// from one file on each node.
//
// Pacemaker is reached through its command-line tools alone.
package adopt
