// Package lvs balances with IPVS, the kernel's Linux Virtual Server, for direct routing and tunnels.
//
// Each port of a virtual server is one IPVS service with the scheduler "mh" (Maglev hashing). IPVS
// has no transactions and no events: changes are made one by one, additions first, and changes by
// others are found by the monitor.
package lvs
