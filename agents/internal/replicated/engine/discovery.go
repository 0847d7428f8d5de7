package engine

import (
	"context"
	"fmt"
	"net"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Discoverable is a [Dialect] whose clients can ask any node where the primary is.
type Discoverable interface {
	// DiscoveryPort is "" if the parameters do not ask for that service.
	DiscoveryPort(Settings) string
	Listen(Settings) (net.Listener, error)
	// Serve closes the listener and returns when ctx ends.
	Serve(ctx context.Context, listener net.Listener, look func() (Settings, []Member))
}

// Member is a node that runs a server, or that ran the last primary.
type Member struct {
	replicated.Node
	Primary bool // the record names it
	Serves  bool // clients can use the server in that role
	Hidden  bool // see [State.Hidden]
}

const hiddenFlag = "hidden"

// discovery outlasts the watches, which end with each operation, so that subscribers learn of a promotion.
type discovery struct {
	port string
	stop func()
}

// serveDiscovery moves the service to a port, or ends it with "". The caller holds the lock.
func (i *instance) serveDiscovery(port string) error {
	if i.discovery.stop != nil {
		i.discovery.stop()
	}
	if i.discovery = (discovery{}); port == "" {
		return nil
	}
	d := i.dialect.(Discoverable)
	listener, err := d.Listen(i.s)
	if err != nil {
		return fmt.Errorf("clients cannot ask this node for the primary: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	i.discovery = discovery{port, func() { cancel(); <-done }}
	go func() {
		defer close(done)
		d.Serve(ctx, listener, func() (Settings, []Member) { return *i.latest.Load(), i.members() })
	}()
	return nil
}

func (w *watch) keepDiscovery() error {
	d, is := w.dialect.(Discoverable)
	if !is || d.DiscoveryPort(w.s) == w.discovery.port || w.s.Password == "" || !w.process().Lives() {
		return nil
	}
	return w.serveDiscovery(d.DiscoveryPort(w.s))
}

func (i *instance) members() (all []Member) {
	rec, _ := i.record() // without one there is no primary
	for _, n := range i.cluster.Nodes() {
		m := Member{Node: n, Primary: n.Name == rec.Primary}
		promoted := i.cluster.Attribute(n.Name, "master-"+i.Resource) == replicated.PrimaryScore
		m.Serves = n.Online && promoted == m.Primary && i.Flagged(n.Name, "serves") && !i.Flagged(n.Name, "detached")
		m.Hidden = i.Flagged(n.Name, hiddenFlag)
		if m.Primary || n.Name == i.Node || i.RunOn(n.Name) != "" {
			all = append(all, m)
		}
	}
	return all
}
