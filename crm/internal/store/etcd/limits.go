package etcd

import (
	"cmp"
	"context"
	"hash/maphash"
	"sync"

	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

// holder returns the tenant to which the caller's leases and requests are charged.
func (a access) holder(ctx context.Context) share.Holder {
	c := callerOf(ctx)
	if name := cmp.Or(a.Name, a.Login.User); name != "" && name != cmp.Or(c.Client, c.CommonName) {
		return share.Holder{Kind: share.User, Name: name}
	}
	return c.holder()
}

// holder returns the tenant to which a connection's buffers are charged. Its user is known only for each request.
func (c Caller) holder() share.Holder {
	switch name := cmp.Or(c.Client, c.CommonName); {
	case name != "":
		return share.Holder{Kind: share.Certificate, Name: name}
	case c.Public || c.Remote:
		return share.At(c.Address)
	}
	return share.Holder{}
}

// holderAt distinguishes anonymous clients by the space of the key that they use.
func (s *Server) holderAt(h share.Holder, key []byte) share.Holder {
	in := s.store.Settings()
	if i := in.SpaceOf(key); i >= 0 && h.Kind == share.Anonymous {
		return share.Holder{Kind: share.Space, Name: in.Spaces[i].Prefix}
	}
	return h
}

// connectionSlots counts open connections by client address.
type connectionSlots struct {
	mu   sync.Mutex
	open share.Ledger
}

func connectionLimit() int64 { return int64(sockets.Share(4, maxConnections)) }

// add takes slots if they fit into the holder's share. A negative number releases them.
func (c *connectionSlots) add(h share.Holder, n int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	fits := c.open.Of(h, connectionLimit()).Fits(n)
	if fits {
		c.open.Add(h, n)
	}
	return fits
}

func (c *connectionSlots) largest() share.Usage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open.Largest(connectionLimit())
}

// Usage returns the largest holders of this node's connections and buffers.
func (s *Server) Usage() (loopback, network, buffers share.Usage) {
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	return s.loopback.largest(), s.network.largest(), s.memory.held.Largest(maxHeld)
}

// maxScans limits concurrent range reads, because each response may be as large as the store.
const maxScans = 2

// scanSlots admits range reads fairly. A read first waits among those of its own holder, so a
// holder's backlog is not ahead of other holders. Holders are hashed onto a fixed number of queues.
type scanSlots struct {
	seed     maphash.Seed
	byHolder [256]chan struct{}
	running  chan struct{}
}

func newScanSlots() *scanSlots {
	s := &scanSlots{seed: maphash.MakeSeed(), running: make(chan struct{}, maxScans)}
	for i := range s.byHolder {
		s.byHolder[i] = make(chan struct{}, maxScans)
	}
	return s
}

// run calls scan when a slot is free and the connection has room for a response.
func (s *scanSlots) run(ctx context.Context, h share.Holder, scan func()) error {
	own := s.byHolder[maphash.Comparable(s.seed, h)%uint64(len(s.byHolder))]
	select {
	case own <- struct{}{}:
		defer func() { <-own }()
	case <-ctx.Done():
		return status.FromContextError(ctx.Err()).Err()
	}
	if err := accountOf(ctx).awaitRoom(ctx, 0); err != nil {
		return err
	}
	s.running <- struct{}{}
	defer func() { <-s.running }()
	scan()
	return nil
}
