package etcd

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// Caller is who has sent a request. The zero value may do everything.
type Caller struct {
	// Name identifies a caller with one of the cluster's own credentials in the audit trail.
	Name string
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
	c, known := ctx.Value(callerKey{}).(Caller)
	if !known {
		return Caller{Public: true}
	}
	return c
}

// author names the caller in the audit trail. user is the name that the caller has logged in with, if any.
func (c Caller) author(user string) string {
	who := "etcd client"
	if user = cmp.Or(user, c.CommonName); user != "" {
		who = user + " (etcd user)"
	}
	if c.Address.IsValid() {
		who += " at " + c.Address.String()
	}
	return cmp.Or(c.Name, who)
}

type recheckKey struct{}

// WithRecheck attaches a function that reports whether the cluster still accepts the credential of a request.
// The function is called for each read, write and event.
func WithRecheck(ctx context.Context, valid func() bool) context.Context {
	return context.WithValue(ctx, recheckKey{}, valid)
}

var errRevoked = status.Error(codes.Unauthenticated, "the client's certificate or token was revoked, has expired, or has other roles now")

// administers reports whether the caller is a cluster administrator, whom the store's users and roles do not restrict.
func (c Caller) administers() bool { return !c.Public && c.Client == "" }

// credentialsOf omits the token.
func credentialsOf(ctx context.Context) auth.Credentials {
	switch c, conn := callerOf(ctx), connectionOf(ctx); {
	case c.administers():
		return auth.Credentials{Origin: auth.Administrator}
	case c.Client != "":
		return auth.Credentials{Origin: auth.SpaceCertificate, Name: c.Client}
	case conn != nil && conn.port == settings.Etcd:
		return auth.Credentials{Origin: auth.Loopback}
	default:
		return auth.Credentials{Origin: auth.Network, Name: c.CommonName}
	}
}

func tokenOf(ctx context.Context) string {
	for _, key := range []string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger} {
		if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 && values[0] != "" {
			return strings.TrimPrefix(values[0], "Bearer ")
		}
	}
	return ""
}

// access is what a caller may do in one version of the store.
type access struct {
	auth.Access
	store      *kv.Store
	epoch      uint64 // in which the check began
	current    bool   // the store was read after a barrier
	spacesOnly bool   // the caller has a space certificate, and is not a user
}

// rule reports whether a request is permitted.
type rule func(access) bool

func isRoot(a access) bool        { return a.Root }
func isAuthenticated(access) bool { return true }

func mayRead(span kv.Span) rule {
	return func(a access) bool { return a.May(auth.Read, span.Key, span.End) }
}

// mayRun requires the permissions for all branches of a transaction.
func mayRun(r *pb.TxnRequest) rule {
	return func(a access) bool { return a.Root || a.mayRun(r) }
}

func (a access) mayRun(r *pb.TxnRequest) bool {
	for span := range kv.Compared(r) {
		if !a.May(auth.Read, span.Key, span.End) {
			return false
		}
	}
	for step, span := range kv.Steps(r) {
		writes, put := step.GetRequestRange() == nil, step.GetRequestPut()
		reads := !writes || put.GetPrevKv() || step.GetRequestDeleteRange().GetPrevKv()
		if reads && !a.May(auth.Read, span.Key, span.End) || writes && !a.May(auth.Write, span.Key, span.End) ||
			put.GetLease() != 0 && !a.mayUseSession(auth.Write, put.Lease) {
			return false
		}
	}
	return true
}

// sees reports whether a session is visible. The sessions of tenants and of 'crm lock' are private.
func (a access) sees(session *kv.Session) bool {
	named := session.Holder.Kind == share.User || session.Holder.Kind == share.Certificate
	grantedBeforeTenancy := session.Client == "" && !a.spacesOnly && named && session.Holder.Name == a.Name
	return a.Root || session.Guard == nil && (session.Client == a.Owner() || session.Client == a.Name || grantedBeforeTenancy)
}

// mayUseSession requires access to all keys of a session, as etcd does.
func (a access) mayUseSession(mode auth.Mode, id int64) bool {
	if a.Root {
		return true
	}
	session := a.store.Session(id)
	if session == nil { // it may have been granted on another member a moment ago
		return a.current
	}
	return a.sees(session) && (a.spacesOnly || !slices.ContainsFunc(a.store.Attached(id), func(k *kv.Key) bool { return !a.May(mode, k.Key, nil) }))
}

// enforce authenticates the caller and checks a rule, in one version of the store.
func (s *Server) enforce(ctx context.Context, store *kv.Store, current bool, permitted rule) (a access, err error) {
	c := credentialsOf(ctx)
	a = access{store: store, epoch: store.Auth().Epoch + s.store.Revocations(), current: current, spacesOnly: c.Origin == auth.SpaceCertificate}
	if valid, revocable := ctx.Value(recheckKey{}).(func() bool); revocable && !valid() {
		return a, errRevoked
	}
	if !store.Auth().Enabled && s.needsPassword(connectionOf(ctx)) { // authentication was disabled after the call began
		return a, errAnonymous
	}
	if store.AuthState != nil {
		c.Token = tokenOf(ctx)
	}
	if a.Access, err = store.Auth().Access(c, s.store.Settings().Spaces); err == nil && !permitted(a) {
		err = rpctypes.ErrGRPCPermissionDenied
		if c.Token != "" && c.Origin == auth.Network && a.Login.User == "" { // authentication is disabled, but a new login may help
			err = rpctypes.ErrGRPCInvalidAuthToken
		}
	}
	if a.Login.Renew != "" {
		s.tokens.add(c.Token, 0)
	}
	return a, err
}

// authorize checks a rule in this node's copy. That copy may lack a recent grant, so a refusal is confirmed after a barrier.
func (s *Server) authorize(ctx context.Context, permitted rule) (access, error) {
	if a, err := s.enforce(ctx, s.store.Store(), false, permitted); err == nil {
		return a, nil
	}
	return s.latest(ctx, permitted)
}

// latest checks a rule in a store that has every acknowledged write and revocation.
func (s *Server) latest(ctx context.Context, permitted rule) (access, error) {
	store, err := s.store.Latest(ctx)
	if err != nil {
		return access{}, err
	}
	return s.enforce(ctx, store, true, permitted)
}

// freshest returns the latest store, or without quorum this node's copy, so that an operator can still save a snapshot.
func (s *Server) freshest(ctx context.Context) (*kv.Store, error) {
	if s.store.Log.View().Quorum {
		if store, err := s.store.Latest(ctx); err == nil || s.store.Log.View().Quorum {
			return store, err
		}
	}
	err := s.store.CatchUp(ctx)
	return s.store.Store(), err
}

// propose queues an operation if a rule permits it, and returns the function that waits for the result.
//
// Invariant: no write is applied after the revocation of its permission. The operation carries the
// epoch of its check. If the store refuses that epoch, the check is repeated.
func (s *Server) propose(ctx context.Context, op kv.Op, permitted rule) func(context.Context) kv.Result {
	a, err := s.authorize(ctx, permitted)
	if err != nil {
		return func(context.Context) kv.Result { return kv.Result{Revision: s.store.Store().Revision, Err: err} }
	}
	revocable := callerOf(ctx).Public || ctx.Value(recheckKey{}) != nil
	if revocable && (a.store.AuthState != nil || s.store.Log.View().Format >= settings.ExtendedFormat) {
		op.Epoch = new(a.epoch)
	}
	wait := s.store.BeginFor(a.holder(ctx), op)
	return func(ctx context.Context) kv.Result {
		result := wait(ctx)
		if errors.Is(result.Err, rpctypes.ErrGRPCAuthOldRevision) {
			return s.propose(ctx, op, permitted)(ctx)
		}
		return result
	}
}

// audited makes an administrative change, and records it with the caller's name.
func (s *Server) audited(ctx context.Context, what string, change func() error) error {
	return s.Audit.Before(ctx, s.author(ctx), what, change)
}

func (s *Server) author(ctx context.Context) string {
	login, _ := s.store.Store().Auth().Login(tokenOf(ctx))
	return callerOf(ctx).author(login.User)
}
