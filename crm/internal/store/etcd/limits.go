package etcd

import (
	"cmp"
	"context"
	"hash/maphash"

	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// holder returns the tenant to which the caller's leases and requests are charged.
func (a access) holder(ctx context.Context) share.Holder {
	c := callerOf(ctx)
	switch name := cmp.Or(c.Client, c.CommonName); {
	case a.Name != "" && a.Name != name:
		return share.Holder{Kind: share.User, Name: a.Name}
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
