// Package lvs configures IPVS, the kernel's Linux Virtual Server, for load balancers that use direct routing
// or tunnels.
//
// Each port of a virtual server is one IPVS service with the scheduler "mh" (Maglev hashing). IPVS has no
// transactions and no events: changes are made one by one, additions first, and the monitor operation detects
// changes made by other programs.
package lvs
