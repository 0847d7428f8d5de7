package replicated

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// An agent reaches its server at a socket, and a replica opens its own connection to the primary. So a
// replica that nobody can connect to looks well until it has an address or is promoted. Each server is
// therefore tried at its node's address: by its own node, and by the primary's, which also meets firewalls
// and rules for logins. The primary tells what it finds in the node attribute NAME-unreached.

// ReachWithin bounds one such attempt. It allows for one lost packet.
const ReachWithin = 2 * time.Second

// Finding is what the last examination of a server found, "" if nothing. The zero value is ready.
type Finding struct {
	mu  sync.Mutex
	why string
}

// Set replaces the finding, unless the examination was broken off.
func (f *Finding) Set(ctx context.Context, why string) {
	if ctx.Err() != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.why = why
}

func (f *Finding) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.why
}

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

// TellUnreached publishes, for each replica that this primary can not connect to, the reason.
func (i Instance) TellUnreached(ctx context.Context, why map[string]string) error {
	var text []byte
	if len(why) > 0 {
		text, _ = json.Marshal(why) // texts always can be
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the log may have no majority
	defer cancel()
	return Mention(ctx, i.Cluster, i.Node, i.Name+"-unreached", string(text))
}

// Unreached is why the primary can not connect to the server of a node, or "".
func (i Instance) Unreached(node string) string {
	if i.Cluster == nil {
		return ""
	}
	primary, err := i.Primary()
	var why map[string]string
	if err != nil || primary == "" || json.Unmarshal([]byte(i.Cluster.Attribute(primary, i.Name+"-unreached")), &why) != nil || why[node] == "" {
		return ""
	}
	return fmt.Sprintf("%s can not connect to the server on %s: %s", primary, node, why[node])
}

// NoConnection is the reason for [Instance.TellUnreached] where the server was not reached at all.
func NoConnection(err error) string {
	return fmt.Sprintf("%s: does it listen there, and does the firewall let that in?", strings.TrimPrefix(err.Error(), "dial tcp "))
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
