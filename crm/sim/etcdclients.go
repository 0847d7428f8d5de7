package sim

import (
	"errors"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// What etcd's clients use.
const (
	registerKey = "register"
	leasedLock  = "mutex"
	guardedLock = "nightly"
)

// writeRegister writes one key, with and without a comparison, and reads it. Now and then it compacts.
func writeRegister(p *process) {
	w, key, version := p.w, []byte(registerKey), int64(0)
	p.every(700*time.Millisecond, func() {
		if w.rng.IntN(2) == 0 {
			call := w.beginCall(access{key: registerKey})
			p.read(func(s *kv.Store) {
				version = s.Get(key).GetVersion()
				w.endCall(call, register{string(s.Get(key).GetValue()), version})
			})
			return
		}
		write := access{key: registerKey, value: w.apps.newValue(), onlyAt: -1}
		r := kv.Single(&pb.PutRequest{Key: key, Value: []byte(write.value)})
		if w.rng.IntN(2) == 0 {
			write.onlyAt, r.Compare = version, []*pb.Compare{{Key: key, Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: version}}}
		}
		call := w.beginCall(write)
		p.do(kv.Op{Txn: r}, func(result kv.Result) {
			if result.Err == nil {
				w.endCall(call, result.Txn.Succeeded)
			}
			if result.Err == nil && w.rng.IntN(20) == 0 {
				p.do(kv.Op{Compact: &result.Revision}, func(kv.Result) {})
			}
		})
	})
}

// watchKeys follows all keys, on one node after the other. It checks I20.
func watchKeys(p *process) {
	w, next := p.w, len(p.w.apps.changes)
	var d *daemon
	var watch *kv.Watch
	from := w.apps.store.Revision + 1
	take := func() {
		for more := watch != nil && d.h.daemon == d; more; {
			var news kv.News
			d.copy.Watches(func(all *kv.Watches) { news = all.Next(watch) })
			if more = news.More; news.Compacted != 0 {
				from, next = news.Compacted, w.apps.firstChange(news.Compacted)
				return
			}
			if next = w.checkNews(news, next); len(news.Events) > 0 {
				from = news.Events[len(news.Events)-1].Kv.ModRevision + 1
			}
		}
	}
	p.every(5*time.Second, func() {
		if take(); watch != nil {
			d.copy.Watches(func(all *kv.Watches) { all.Remove(watch) })
		}
		if d, watch = p.node().daemon, nil; d != nil {
			watch = &kv.Watch{Span: kv.Prefix(""), From: from, Wake: func() { p.after(w.hop(), take) }}
			d.copy.Watches(func(all *kv.Watches) { all.Add(watch) })
			w.apps.watching = watch
			take()
		}
	})
}

// keep has a session granted, and renews it until the client loses it or lets go. Then the client exits.
// answered is called after each grant and keepalive.
func (p *process) keep(session kv.Session, answered func()) {
	w, l := p.w, &lease{ttl: time.Duration(session.TTL) * time.Second}
	w.apps.leases[session.ID] = l
	ask := func(op kv.Op) {
		sent := w.now
		p.do(op, func(r kv.Result) {
			if p.killed = errors.Is(r.Err, rpctypes.ErrGRPCLeaseNotFound); r.Err == nil && !l.revoked {
				l.trusted = times.Later(l.trusted, sent.Add(l.ttl-l.ttl/1000)) // clocks drift
				w.checkLease(session.ID)
				answered()
			}
		})
	}
	ask(kv.Op{Grant: &session})
	p.every(l.ttl/3, func() { ask(kv.Op{Renew: session.ID}) })
	p.after(w.between(time.Second, 15*time.Second), func() {
		l.revoked = true
		p.do(kv.Op{Revoke: session.ID}, func(kv.Result) {})
		p.killed = true
	})
}

// holdLease queues for a lock as etcd's clients do.
func holdLease(p *process) {
	session, queued := kv.Session{ID: p.w.apps.newNumber(), TTL: 2 + p.w.rng.Int64N(3)}, false
	p.keep(session, func() {
		if !queued {
			queued = true
			p.do(kv.Op{Txn: kv.Single(&pb.PutRequest{Key: kv.LockKey(leasedLock, session.ID), Lease: session.ID})}, func(kv.Result) {})
		}
	})
}

// holdGuardedLock is "crm lock". It checks I23.
func holdGuardedLock(p *process) {
	w, a := p.w, &p.w.apps
	if d := p.h.daemon; w.opts.Watchdogs {
		if d == nil || !d.lease.Hold(d.state) {
			p.killed = true
			return
		}
		defer d.lease.Release()
	}
	c := &command{process: *p, client: p, session: a.newNumber()}
	a.commands = append(a.commands, c)
	p.keep(kv.Session{ID: c.session, TTL: 3, Guard: &kv.Guard{Lock: guardedLock, Node: p.h.name, Boot: p.boot, Holder: p.name}}, func() {
		if p.h.daemon == nil || p.h.leaving || slices.Contains(a.holders, c) {
			return
		}
		if queue := p.h.daemon.copy.Store().Queue(guardedLock); len(queue) == 0 || queue[0].Lease != c.session {
			return
		}
		a.holders = append(slices.DeleteFunc(a.holders, func(o *command) bool { return !o.lives() }), c)
		w.stats.Locks++
		if w.log("app", "%s runs its command on %s", p.name, p.h.name); len(a.holders) > 1 {
			w.violate("I23", "%s on %s and %s on %s both hold the same guarded lock", a.holders[0].name, a.holders[0].h.name, p.name, p.h.name)
		}
	})
}
