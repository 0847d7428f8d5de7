package vip

import (
	"bytes"
	"context"
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/tcpreset"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

// A TCP connection cannot follow its address, and a client that only waits would never notice that. A stop therefore
// resets the connections first. The holder also tells the other nodes its clients, so that the next holder can
// tickle those that a stop has missed or a lost node has left behind.

const (
	quickList   = 10_000                 // with more connections, a stop uses the last list instead of making one
	quickResets = 1000                   // a stop leaves further connections to the next holder
	listIsFresh = 25 * time.Millisecond  // for so long, stops share a list
	listEvery   = 500 * time.Millisecond // or less often, so that listing uses at most 2% of a core
)

// ticklePauses precede the rounds of tickles. Linux answers one tickle in 0.5 s, and a switch port may need 30 s to forward.
var ticklePauses = [...]time.Duration{0, 600 * time.Millisecond, 5 * time.Second, 30 * time.Second}

// listing is the latest list of the connections in one network namespace. Thousands of stops may share it.
type listing struct {
	sync.Mutex
	sockets map[netip.Addr][]tcpreset.Socket
	at      time.Time
	count   int // of all connections, also to other addresses
}

// list runs in the agent's namespace. The caller holds the listing's lock.
func (a *Agent) list() {
	known := map[netip.Addr]bool{}
	for _, c := range a.allClaims() {
		known[c.ip] = true
	}
	a.listing.count = 0
	sockets, err := tcpreset.List(func(ip netip.Addr) bool { a.listing.count++; return known[ip] })
	if err != nil {
		a.log.Debug("cannot list all TCP connections", "error", err)
	}
	a.listing.sockets, a.listing.at = sockets, time.Now()
}

// resetConnections is the first step of a stop.
func (c *claim) resetConnections() {
	a := c.agent
	a.listing.Lock()
	if time.Since(a.listing.at) > listIsFresh && a.listing.count < quickList {
		a.list()
	}
	sockets := a.listing.sockets[c.ip]
	a.listing.Unlock()
	if err := tcpreset.Abort(sockets[:min(len(sockets), quickResets)]); err != nil {
		a.log.Warn("cannot reset the connections to an address", "address", c.ip, "error", err)
	}
}

// clients holds what other nodes have reported, by node. Only the root agent uses it.
type clients struct {
	sync.Mutex
	reports map[string]tcpreset.Report
	changed chan struct{} // an address was started or stopped
}

func (c *clients) poke() {
	notify.Send(c.changed)
}

// ReportClients calls tell regularly with the clients of this node's addresses, until ctx ends. An address that has
// left stays in the report, with the clients that its stop has missed.
func (a *Agent) ReportClients(ctx context.Context, tell func(tcpreset.Report)) {
	report := tcpreset.Report{}
	for {
		var next <-chan time.Time
		var took time.Duration // not the elapsed time, which on a busy machine would delay the next report by seconds
		holds := false
		a.inEachNamespace(func(name string, in *Agent) {
			took += thread.Time(func() { holds = in.addClients(report, name) || holds })
		})
		if tell(maps.Clone(report)); holds {
			next = time.After(max(listEvery, 50*took))
		}
		select {
		case <-ctx.Done():
			return
		case <-next:
		case <-a.clients.changed:
			time.Sleep(min(10*took, listEvery)) // thousands of addresses may be moving
		}
	}
}

func (a *Agent) inEachNamespace(work func(name string, in *Agent)) {
	work("", a)
	open := a.namespaces.useOpen(everyNamespace)
	defer a.namespaces.release(open...)
	for _, n := range open {
		_ = n.agent.inside(func() { work(n.name, n.agent) }) // the monitor reports the error
	}
}

// addClients updates a report, and closes the sockets that a stop has left behind.
func (a *Agent) addClients(report tcpreset.Report, namespace string) (holds bool) {
	var sockets map[netip.Addr][]tcpreset.Socket
	var forwarded map[netip.Addr]tcpreset.Clients
	left := map[*claim]bool{} // read before the list is made
	for _, c := range a.allClaims() {
		if ours := c.ours.Load(); ours || c.left.Swap(false) {
			left[c], holds = !ours, holds || ours
		}
	}
	if len(left) > 0 {
		a.listing.Lock()
		a.list()
		sockets = a.listing.sockets
		a.listing.Unlock()
		forwarded = tcpreset.Forwarded()
	}
	for c, gone := range left {
		report[namespace+"/"+c.ip.String()] = append(tcpreset.ClientsOf(sockets[c.ip]), forwarded[c.ip]...)
		if gone && !c.ours.Load() { // if the address has returned, the list may have new connections
			_ = tcpreset.Abort(sockets[c.ip]) // otherwise the server keeps their locks
		}
	}
	return holds
}

// LearnClients stores another node's report, and tickles the clients of addresses that are already here.
func (a *Agent) LearnClients(node string, report tcpreset.Report) {
	a.clients.Lock()
	if a.clients.reports[node] == nil {
		a.clients.reports[node] = tcpreset.Report{}
	}
	maps.Copy(a.clients.reports[node], report)
	a.clients.Unlock()
	a.inEachNamespace(func(name string, in *Agent) {
		for _, c := range in.allClaims() {
			if len(report[name+"/"+c.ip.String()]) > 0 {
				a.tickle(name, c)
			}
		}
	})
}

// tickle uses up the reported clients of an address that is here. It does not wait for the tickles.
func (a *Agent) tickle(namespace string, c *claim) {
	if !c.ours.Load() {
		return
	}
	var lists [][]byte
	key := namespace + "/" + c.ip.String()
	a.clients.Lock()
	for _, report := range a.clients.reports {
		lists = append(lists, report[key])
		delete(report, key)
	}
	a.clients.Unlock()
	all := tcpreset.Clients(bytes.Join(lists, nil))
	if len(all) == 0 {
		return
	}
	go func() {
		for _, pause := range ticklePauses {
			if time.Sleep(pause); !c.ours.Load() || a.life.Err() != nil {
				return
			}
			if err := c.agent.tryInside(func() error { return all.Tickle(c.ip, time.Now().Add(5*time.Second)) }); err != nil {
				a.log.Warn("cannot end the connections to the previous holder of an address", "address", c.ip, "error", err)
			}
		}
	}()
}
