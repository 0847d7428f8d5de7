package etcd

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Caller is who has sent a request. The zero value may do everything.
type Caller struct {
	// Client is the name of a certificate that may use only the spaces that list it, and only its own sessions.
	Client string
	// Remote says that it came through the cluster's port, where it also finds the other members.
	Remote bool
	// Public is set if the request came through a port for etcd clients, on loopback or on the network.
	Public bool
	// CommonName is the subject of a client certificate that the site's client CA has signed.
	CommonName string
	// Address is the client's IP address, if known.
	Address netip.Addr
}

type callerKey struct{}

func callerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// mayUse says whether a caller has the right to all keys of a span.
func (c Caller) mayUse(in *settings.Coordination, span kv.Span) bool {
	if c.Client == "" {
		return true
	}
	i := in.SpaceOf(span.Key)
	return i >= 0 && slices.Contains(in.Spaces[i].Clients, c.Client) && kv.Prefix(in.Spaces[i].Prefix).Covers(span)
}

// owns says whether a caller may keep, end or look at a session.
func (c Caller) owns(session *kv.Session) bool { return c.Client == "" || session.Client == c.Client }

// permitSession refuses a session of another client. One that this node does not have yet may have
// been granted elsewhere a moment ago.
func (s *Server) permitSession(ctx context.Context, id int64) error {
	c := callerOf(ctx)
	if c.Client == "" {
		return nil
	}
	session := s.store.Store().Session(id)
	if session == nil {
		latest, err := s.store.Latest(ctx)
		if err != nil {
			return err
		}
		session = latest.Session(id)
	}
	switch {
	case session == nil:
		return rpctypes.ErrGRPCLeaseNotFound
	case !c.owns(session):
		return rpctypes.ErrGRPCPermissionDenied
	}
	return nil
}

// permit refuses a transaction unless the caller has the right to all its branches.
func (s *Server) permit(ctx context.Context, r *pb.TxnRequest) error {
	c, in := callerOf(ctx), s.store.Settings()
	if c.Client == "" {
		return nil
	}
	for span := range kv.Spans(r) {
		if !c.mayUse(in, span) {
			return rpctypes.ErrGRPCPermissionDenied
		}
	}
	for step := range kv.Steps(r) {
		// A session that is gone fails the transaction only if that branch is taken.
		if id := step.GetRequestPut().GetLease(); id != 0 {
			if err := s.permitSession(ctx, id); err != nil && !errors.Is(err, rpctypes.ErrGRPCLeaseNotFound) {
				return err
			}
		}
	}
	return nil
}
