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
		Short: "spreads the connections to an address over servers",
		Long:  "Balances TCP and UDP in the kernel, with nftables or IPVS, and takes servers out that fail their checks.",
		Parameters: []agents.Parameter{
			{Name: "address", Type: "string", Required: true, Short: "the virtual IP address; in a group, that of its vip"},
			{Name: "listen", Type: "string", Required: true, Reloadable: true, Short: "protocols and ports, as in tcp:443 udp:53 tcp:8000-8010"},
			{Name: "method", Type: "select", Options: []string{"nat", "direct", "tunnel"}, Default: "nat", Short: "how packets reach a server; direct and tunnel need IPVS"},
			{Name: "return", Type: "select", Options: []string{"masquerade", "route"}, Default: "masquerade", Reloadable: true, Short: "with nat: servers see the director's address, or see the client's and route their answers through the director"},
			{Name: "sticky", Type: "boolean", Default: "false", Reloadable: true, Short: "all connections from one client address go to one server"},
			{Name: "slots", Type: "integer", Default: "4093", Reloadable: true, Short: "with nat: the size of the hash table, up to 16384; more slots give many servers more even shares"},
			{Name: "quorum", Type: "integer", Default: "0", Reloadable: true, Short: "the resource fails when the number of good servers falls below this"},
			{Name: "sorry", Type: "string", Reloadable: true, Short: "IP[:PORT] of a server that takes over when no other is left"},
			{Name: "all-failed", Type: "select", Options: []string{string(Keep), string(Sorry), string(Refuse)}, Reloadable: true, Short: "when no server is good: keep those that failed last, use the sorry server (the default if there is one), or refuse"},
			{Name: "server", Type: "string", Reloadable: true, Short: "the servers, each as NAME=IP[:PORT][*WEIGHT]"},
			{Name: "servers", Type: "string", Reloadable: true, Short: "a clone: every node on which it runs is a server"},
			{Name: "port", Type: "integer", Reloadable: true, Short: "the port of the clone's instances; by default the one that the client asked for"},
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
