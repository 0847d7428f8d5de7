// Package adopt moves a running cluster from Pacemaker to Holdfast, and back, while its
// services keep running. The operator runs one command on each node.
//
//	Forward  first node  survey; Pacemaker into maintenance; make the Holdfast cluster
//	         each node   join; save the CIB; block and stop Pacemaker; copy the attributes
//	         last node   commit the configuration; probe; end maintenance
//	Back     first node  Holdfast into maintenance
//	         each node   export the CIB; stop Holdfast permanently; unblock and start Pacemaker
//	         last node   wait for the probes; end maintenance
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
