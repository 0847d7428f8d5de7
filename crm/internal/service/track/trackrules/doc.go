// Package trackrules checks whether a proposed cluster change would interfere with failover based on health
// tests.
//
// For example, a script tests HAProxy on every node, and a virtual IP address prefers the nodes where the
// script succeeds. No constraint ties the address to HAProxy itself, so the policy engine does not know that
// the address depends on it. The rules in this package detect changes such as these:
//
//   - moving the address to a node where the script fails;
//   - stopping HAProxy on the node that has the address;
//   - preferring one node so strongly that the address would stay there even if the script failed.
package trackrules
