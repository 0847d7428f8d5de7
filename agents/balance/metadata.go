package balance

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// reloadAgent is the action that takes over changed parameters.
const reloadAgent agents.Action = "reload-agent"

// Metadata describes the agent.
func (a *Agent) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	const timeout = 20 * time.Second
	return &agents.Metadata{
		Name:  "virtual_server",
		Short: "balances connections to an address across servers",
		Long:  "Balances TCP and UDP in the kernel, with nftables or IPVS, and removes servers that fail their checks.",
		Parameters: []agents.Parameter{
			{Name: "address", Type: "string", Required: true, Short: "the virtual IP address; in a group, the default is the address of the group's vip"},
			{Name: "listen", Type: "string", Required: true, Reloadable: true, Short: "protocols and ports, as in tcp:443 udp:53 tcp:8000-8010"},
			{Name: "method", Type: "select", Options: []string{"nat", "direct", "tunnel"}, Default: "nat", Short: "how packets reach a server; direct and tunnel need IPVS"},
			{Name: "return", Type: "select", Options: []string{"masquerade", "route"}, Default: "masquerade", Reloadable: true, Short: "the source address that servers see with method nat: the load balancer's or the client's (which requires routing replies through the load balancer)"},
			{Name: "sticky", Type: "boolean", Default: "false", Reloadable: true, Short: "send all connections from the same client address to the same server"},
			{Name: "slots", Type: "integer", Default: "4093", Reloadable: true, Short: "with nat: the size of the hash table, up to 16384; more slots distribute connections more evenly across many servers"},
			{Name: "quorum", Type: "integer", Default: "0", Reloadable: true, Short: "the resource fails when the number of healthy servers falls below this value"},
			{Name: "sorry", Type: "string", Reloadable: true, Short: "IP[:PORT] of a fallback server, used when no other server is available"},
			{Name: "all-failed", Type: "select", Options: []string{string(Keep), string(Sorry), string(Refuse)}, Reloadable: true, Short: "what to do when no server is healthy: keep using the servers that failed last, use the fallback (sorry) server (default if set), or refuse connections"},
			{Name: "server", Type: "string", Reloadable: true, Short: "the servers, each as NAME=IP[:PORT][*WEIGHT]"},
			{Name: "servers", Type: "string", Reloadable: true, Short: "the name of a clone; every node that runs it is used as a server"},
			{Name: "port", Type: "integer", Reloadable: true, Short: "the port of the clone's instances; by default the port that the client connected to"},
			{Name: "checks", Type: "string", Reloadable: true, Short: "the checks that every server must pass"},
		},
		Actions: []agents.ActionDef{
			{Name: string(agents.Start), Timeout: timeout},
			{Name: string(agents.Stop), Timeout: timeout},
			{Name: string(agents.Monitor), Timeout: timeout, Interval: 10 * time.Second, Depth: "0"},
			{Name: string(reloadAgent), Timeout: timeout},
			{Name: string(agents.ValidateAll), Timeout: 5 * time.Second},
		},
	}, nil
}
