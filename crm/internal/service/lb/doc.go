// Package lb extracts the load balancers (virtual servers) from the cluster state, as the types of package
// agents/balance.
//
// The node that runs a load balancer and the API use the same functions, so 'crm lb' shows the effective
// settings on any node.
package lb
