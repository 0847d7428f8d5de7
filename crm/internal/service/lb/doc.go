// Package lb extracts the load balancers (virtual servers) from the cluster state, as the types of package
// agents/balance.
//
// The node that runs a load balancer and the API use the same functions, so 'crm lb' shows the effective
// settings on any node.
//
// The packages below this one hold the rest of the feature. A drain, for example, goes from lbcmd through lbops and
// lbrules to the log command state.SetServer. lbservice passes it to the agent, and lbhealth shows it in the status.
package lb
