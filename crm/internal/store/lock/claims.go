package lock

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// nameOf is a session's id as etcd's clients write it.
func nameOf(id int64) string { return strconv.FormatInt(id, 16) }

// Join queues a process for a lock. After an error that must not join again: the grant may still
// come, and its guard would end the children of that process.
func (k *Keeper) Join(ctx context.Context, peer accounts.IDs, r apitypes.LockRequest) (apitypes.LockClaim, error) {
	k.joining.RLock()
	defer k.joining.RUnlock()
	client, err := proc.Read(peer.PID)
	switch {
	case r.Lock == "" || r.Lock != plain.OneLine(r.Lock):
		return apitypes.LockClaim{}, apitypes.Errorf(apitypes.BadRequest, "a lock name must be one line of printable text, without leading or trailing spaces")
	case r.TTL < kv.MinTTL || r.TTL > kv.MaxTTL:
		return apitypes.LockClaim{}, apitypes.Errorf(apitypes.BadRequest, "the TTL of a lock must be between %d s and one day", kv.MinTTL)
	case err != nil || !proc.SameNamespace(peer.PID):
		return apitypes.LockClaim{}, apitypes.Errorf(apitypes.NotApplicable, "the daemon cannot monitor this process, which may be in a container: run 'crm lock' directly on the node")
	case k.leaving():
		return apitypes.LockClaim{}, apitypes.Errorf(apitypes.Unavailable, "%v", errLeaving)
	}
	if k.Admit != nil {
		release, ok := k.Admit(ctx)
		if !ok {
			return apitypes.LockClaim{}, apitypes.Errorf(apitypes.Unavailable, "this node has no watchdog lease, because no majority confirms its membership")
		}
		defer release()
	}
	granted := k.store.Do(ctx, kv.Op{Grant: &kv.Session{ID: 1 + rand.Int64N(math.MaxInt64), TTL: r.TTL, Node: k.node, Guard: &kv.Guard{
		Lock: r.Lock, Node: k.node, Boot: k.boot, Holder: fmt.Sprintf("%.64s[%d]@%s", plain.OneLine(r.Command), peer.PID, k.node),
		Client: kv.Client{PID: peer.PID, Born: client.Born, Asked: proc.Now(), User: int(peer.UID), Within: proc.Tag(peer.PID)},
	}}})
	if granted.Err != nil {
		return apitypes.LockClaim{}, errorOf(granted.Err)
	}
	claim, _ := k.guardOf(granted.Session).claim()
	return claim, nil
}

// Use is "renew", "await" or "release" for the process that has joined. known is its last answer.
func (k *Keeper) Use(ctx context.Context, peer accounts.IDs, verb string, known apitypes.LockClaim) (apitypes.LockClaim, error) {
	do := map[string]func(*guard, context.Context, apitypes.LockClaim) (apitypes.LockClaim, error){
		"renew": (*guard).renew, "await": (*guard).await, "release": (*guard).release,
	}[verb]
	id, err := strconv.ParseInt(known.Session, 16, 64)
	if do == nil || err != nil {
		return known, apitypes.Errorf(apitypes.BadRequest, "expected a hexadecimal session ID and one of the actions renew, await or release")
	}
	s := k.store.Store().Session(id)
	if s == nil { // a daemon that has just started may lack it
		latest, err := k.store.Latest(ctx)
		if err != nil {
			return known, errorOf(err)
		}
		if s = latest.Session(id); s == nil {
			return apitypes.LockClaim{Session: known.Session, Lost: errEnded.Error()}, nil
		}
	}
	client, err := proc.Read(peer.PID)
	if g := s.Guard; err != nil || g == nil || g.Node != k.node || g.Client.PID != peer.PID || g.Client.Born != client.Born {
		return known, apitypes.Errorf(apitypes.Privilege, "the session %s belongs to another process", nameOf(id))
	}
	return do(k.guardOf(s), ctx, known)
}

// claim is the session's place at present. first is the holder's key.
func (g *guard) claim() (c apitypes.LockClaim, first *kv.Key) {
	c.Session = nameOf(g.ID)
	store := g.k.store.Store()
	switch s := store.Session(g.ID); {
	case g.ending.Err() != nil:
		c.Lost = context.Cause(g.ending).Error()
	case s == nil || s.Ending:
		c.Lost = errEnded.Error()
	case g.k.leaving():
		c.Lost = errLeaving.Error()
	default:
		first = holderOf(store, g.Guard.Lock)
		c.Token = store.Get(kv.LockKey(g.Guard.Lock, g.ID)).CreateRevision
		c.Held, c.Holder = first.Lease == g.ID, userOf(store, first).Who
	}
	return c, first
}

// renew says "held" only after a keepalive that the log has taken; see the package's invariant.
func (g *guard) renew(ctx context.Context, known apitypes.LockClaim) (apitypes.LockClaim, error) {
	err := g.k.store.Do(ctx, kv.Op{Renew: g.ID}).Err
	c, _ := g.claim()
	if err != nil && c.Lost == "" {
		return known, errorOf(err)
	}
	return c, nil
}

// await answers when the claim has changed, or when the next keepalive is due.
func (g *guard) await(ctx context.Context, known apitypes.LockClaim) (apitypes.LockClaim, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(g.TTL)*time.Second/5)
	defer cancel()
	defer context.AfterFunc(g.k.life, cancel)()
	defer context.AfterFunc(g.ending, cancel)()
	c, first := g.claim()
	if c.Lost != "" || c.Held != known.Held {
		return c, nil
	}
	for changed := g.k.store.Changed(); ctx.Err() == nil && g.k.store.Store().Get(first.Key) != nil; changed = g.k.store.Changed() {
		_ = notify.Wait(ctx, changed) // the loop ends with ctx
	}
	c, _ = g.claim()
	return c, nil
}

func (g *guard) release(ctx context.Context, _ apitypes.LockClaim) (apitypes.LockClaim, error) {
	ctx, cancel := context.WithTimeout(ctx, endLimit)
	defer cancel()
	g.end(errReleased)
	c := apitypes.LockClaim{Session: nameOf(g.ID)}
	if why := context.Cause(g.ending); !errors.Is(why, errReleased) {
		c.Lost = why.Error()
	}
	if !g.wait(ctx) {
		return c, apitypes.Errorf(apitypes.Timeout, "processes of the command are still running; the lock is held until they exit")
	}
	return c, nil
}

// errorOf gives an error of the store its kind in the API.
func errorOf(err error) error {
	s := status.Convert(err)
	switch {
	case errors.Is(err, rpctypes.ErrGRPCNoLeader):
		return apitypes.Errorf(apitypes.NoQuorum, "this node has no quorum, so it cannot acquire or hold locks: see 'crm status'")
	case errors.Is(err, rpctypes.ErrGRPCTimeout), s.Code() == codes.DeadlineExceeded:
		return apitypes.Errorf(apitypes.Unknown, "the cluster has not answered in time: see 'crm status'")
	case s.Code() == codes.InvalidArgument:
		return apitypes.Errorf(apitypes.BadRequest, "%s", s.Message())
	case s.Code() == codes.FailedPrecondition:
		return apitypes.Errorf(apitypes.NotApplicable, "%s", s.Message())
	}
	return apitypes.Errorf(apitypes.Unavailable, "%s", s.Message())
}
