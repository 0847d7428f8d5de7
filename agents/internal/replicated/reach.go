package replicated

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// An agent reaches its server at a socket, and a replica opens its own connection to the primary. So a
// replica that nobody can connect to looks well until it has an address or is promoted. Each server is
// therefore tried at its node's address: by its own node, and by the primary's, which also meets firewalls
// and rules for logins. The replicas try the primary in turn, as their connections outlast a new firewall rule.
// Each tells what it finds in the node attribute NAME-unreached.

// ReachWithin bounds one such attempt. It allows for one lost packet.
const ReachWithin = 2 * time.Second

// Address is this node's, if there are other nodes that have to reach it.
func (i Instance) Address() (address string, needed bool) {
	if i.Cluster == nil || len(i.Cluster.Nodes()) < 2 {
		return "", false
	}
	n, known := Find(i.Cluster, i.Node)
	return n.Address, known
}

// HowToRestart gives the commands that restart this instance and no other.
func (i Instance) HowToRestart() string {
	return fmt.Sprintf("restart this instance (crm node standby %[1]s, then crm node online %[1]s)", i.Node)
}

// TellUnreached publishes, for each server that this node can not connect to, the reason.
func (i Instance) TellUnreached(ctx context.Context, why map[string]string) error {
	var text []byte
	if len(why) > 0 {
		text, _ = json.Marshal(why) // texts always can be
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the log may have no majority
	defer cancel()
	return Mention(ctx, i.Cluster, i.Node, i.Name+"-unreached", string(text))
}

// Unreached is why the primary can not connect to the server of a node, or a replica to the primary's, or "".
func (i Instance) Unreached(node string) string {
	if i.Cluster == nil {
		return ""
	}
	primary, err := i.Primary()
	if err != nil {
		return ""
	}
	for _, from := range i.Cluster.Nodes() {
		var why map[string]string
		if from.Online && (from.Name == primary) != (node == primary) &&
			json.Unmarshal([]byte(i.Cluster.Attribute(from.Name, i.Name+"-unreached")), &why) == nil && why[node] != "" {
			return fmt.Sprintf("%s cannot connect to the server on %s: %s", from.Name, node, why[node])
		}
	}
	return ""
}

// TryPrimary publishes why this replica can not connect to a primary that runs, as try finds it.
func (i Instance) TryPrimary(ctx context.Context, try func(Node) string) error {
	unreached := map[string]string{}
	primary, err := i.Primary()
	if n, _ := Find(i.Cluster, primary); err == nil && i.Promoted(primary) {
		if why := try(n); why != "" && i.Promoted(primary) {
			unreached[primary] = why
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return i.TellUnreached(ctx, unreached)
}

// NoConnection is the reason for [Instance.TellUnreached] where the server was not reached at all.
func NoConnection(err error) string {
	return fmt.Sprintf("%s: check that the server listens on that address and that the firewall allows connections", strings.TrimPrefix(err.Error(), "dial tcp "))
}

func hosts(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// Everywhere says whether a list of addresses to listen on covers service addresses that come and go.
func Everywhere(list string) bool {
	return slices.ContainsFunc(hosts(list), func(h string) bool { return h == "*" || net.ParseIP(h).IsUnspecified() })
}

// OnlyLoopback says whether such a list has nothing that another machine could reach.
func OnlyLoopback(list string) bool {
	return !slices.ContainsFunc(hosts(list), func(h string) bool { return h != "localhost" && !net.ParseIP(h).IsLoopback() })
}

// Addressed is a [Cluster] that knows where a resource's clients connect.
type Addressed interface {
	// ServiceAddresses are the addresses that the configuration keeps with a resource.
	ServiceAddresses(resource string) []string
}

// Unserved names the service addresses that a list of addresses to listen on leaves out, or is "".
// A name in the list may stand for any of them.
func (i Instance) Unserved(list string) string {
	c, known := i.Cluster.(Addressed)
	if !known || Everywhere(list) {
		return ""
	}
	return strings.Join(slices.DeleteFunc(c.ServiceAddresses(i.Name), func(address string) bool {
		return slices.ContainsFunc(hosts(list), func(h string) bool {
			ip := net.ParseIP(h)
			return ip == nil && h != "localhost" || ip.Equal(net.ParseIP(address))
		})
	}), ", ")
}

// NotServing describes a server that leaves out service addresses, now or after its next start, or is "".
// remedy is the setting that it needs.
func (i Instance) NotServing(now, next, remedy string) string {
	switch deaf, soon := i.Unserved(now), i.Unserved(next); {
	case deaf != "":
		return fmt.Sprintf("clients cannot connect at %s, as the server listens on %s only: on every node, set %s; then run crm resource restart %s", deaf, now, remedy, i.Name)
	case soon != "":
		return fmt.Sprintf("after the server's next start clients will be unable to connect at %s, as it will listen on %s only: on every node, set %s", soon, next, remedy)
	}
	return ""
}
