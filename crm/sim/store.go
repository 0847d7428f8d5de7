package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	datalane "github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	storecopy "github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// storeDriver is a daemon's copy of the store, and what brings its clients' requests to the log.
// It stands for replica.Service, the guards of package lock, and package zookeeper.
type storeDriver struct {
	copy    *storecopy.Copy
	queue   datalane.Queue[func(kv.Result)]
	sending bool // a batch is under way, or the queue has asked for a pause
	timers  datalane.Timers
	freeing map[int64]bool // guarded sessions whose guard is at work

	zk    *zkserve.Server
	links []*link
}

func (d *daemon) startStore() {
	d.copy, d.freeing = storecopy.NewCopyOn(func(work func()) { work() }, hclog.NewNullLogger()), map[int64]bool{}
	if !d.h.w.opts.Clients || d.h.witness {
		return
	}
	d.zk = zkserve.New(zkserve.Config{Node: d.h.name, Boot: d.h.boot, MaxConns: zkserve.MaxConns, Settings: d.settings, Note: func(*zkserve.Conn, string, ...any) {}})
	d.copy.FollowTree(func(steps []znode.Step) {
		d.zk.Applied(d.clock(), d.h.w.opts.mutant.reorder(steps))
		d.after(0, d.serveLinks)
	})
	d.after(datalane.TimerTick, d.tickStore)
}

func (d *daemon) settings() *settings.Coordination {
	return datalane.Cluster{State: d.state}.Settings()
}

// applyData takes an entry of the lane.
func (d *daemon) applyData(e core.Apply) {
	w, before := d.h.w, d.copy.Store()
	w.truth.agrees(d, e.Entry)
	e.Entry.Data = w.opts.mutant.mutateBatch(before, e.Entry.Data)
	results := storecopy.Results(d.copy.ApplyData(d.state, e.Entry, e.Key != 0))
	w.apps.applied(d, e.Entry.Index, before)
	d.h.countEntry()
	d.resolve(e.Key, reply{index: e.Entry.Index, value: results})
}

// follow takes one of the cluster's own entries, after the state has.
func (d *daemon) follow(e core.Entry) {
	before := d.copy.Store()
	d.copy.Follow(d.h.w.opts.mutant.forStore(d.state), e)
	d.h.w.apps.applied(d, e.Index, before)
}

// restore reads a snapshot of state and store.
func (d *daemon) restore(data []byte) error {
	ofState, ofStore, err := datalane.Split(data)
	if err != nil {
		return err
	}
	s, err := d.h.w.machine.restore(ofState)
	if err != nil {
		return err
	}
	if d.state = s; ofStore != nil {
		_, err = d.copy.Restore(data)
	}
	if w := d.h.w; w.opts.mutant.skipsAtSnapshot {
		w.apps.watching.From = max(w.apps.watching.From, d.copy.Store().Revision+1)
	}
	return cmp.Or(err, d.copy.Err())
}

// begin queues an operation. then gets its result, unless the daemon ends first.
func (d *daemon) begin(op kv.Op, then func(kv.Result)) {
	r, err := datalane.NewRequest(op, then)
	if err == nil {
		err = r.CheckSpace(d.state, d.h.name)
	}
	if err == nil {
		err = d.queue.Add(d.clock(), r)
	}
	if err != nil {
		then(kv.Result{Err: err})
	}
	d.sendBatch()
}

func (d *daemon) sendBatch() {
	if d.sending {
		return
	}
	turn := d.queue.Next(d.clock(), d.settings())
	next := func() {
		d.sending = false
		d.sendBatch()
	}
	if d.sending = turn.Batch != nil || turn.Wait > 0; turn.Batch != nil {
		d.proposeData(turn.Batch, func(r reply) {
			for i, sent := range turn.Sent {
				if r.err != nil {
					sent.Caller(kv.Result{Err: r.err})
				} else {
					sent.Caller(r.value.([]kv.Result)[i])
				}
			}
			next()
		})
	} else if turn.Wait > 0 {
		d.after(turn.Wait, next)
	}
	for _, r := range turn.Refused {
		r.Caller(kv.Result{Err: r.Err})
	}
}

func (d *daemon) proposeData(batch []byte, then func(reply)) {
	d.ask(datalane.Timeout, func(key uint64) core.Input { return core.Propose{Key: key, Data: batch, Lane: true} }, then)
}

// latest is a linearizable read.
func (d *daemon) latest(then func(*kv.Store)) {
	if d.h.w.opts.mutant.readsAtOnce {
		then(d.copy.Store())
		return
	}
	d.barrier(datalane.Timeout, func(err error) {
		if err == nil {
			then(d.copy.Store())
		}
	})
}

func (d *daemon) tickStore() {
	d.after(datalane.TimerTick, d.tickStore)
	m, term := &d.h.w.opts.mutant, d.view.Term
	if !d.view.Quorum && !m.anybodyExpires {
		term = 0
	}
	if s := d.copy.Store(); datalane.Timed(s) {
		for _, op := range d.timers.Tick(d.clock(), term, s) {
			if d.view.Leading || m.anybodyExpires {
				d.begin(op, func(kv.Result) {})
			}
		}
	}
	d.guard()
	d.zk.Tick(d.clock(), d.view.Quorum || m.confirmsAlone)
	d.serveLinks()
}

// guard ends the processes of this node's guarded sessions that are ending, and only then frees their locks.
func (d *daemon) guard() {
	w := d.h.w
	for s := range d.copy.Store().Sessions() {
		if s.Guard == nil || s.Guard.Node != d.h.name || !s.Ending || d.freeing[s.ID] {
			continue
		}
		d.freeing[s.ID] = true
		d.after(w.between(0, 2*time.Second), func() {
			w.apps.endCommands(func(c *command) bool { return c.session == s.ID })
			d.begin(kv.Op{Gone: s.ID}, func(kv.Result) { delete(d.freeing, s.ID) })
		})
	}
}

// serveLinks does what ZooKeeper's server has left to do: write to clients, and send parcels.
func (d *daemon) serveLinks() {
	d.links = slices.DeleteFunc(d.links, func(l *link) bool { return !l.flush() })
	for _, p := range d.zk.Parcels(d.clock()) {
		if d.h.w.opts.mutant.sendParcel(d, p) {
			continue
		}
		d.begin(kv.Op{Tree: p.Ops}, func(r kv.Result) { d.settle(p, r.Err == nil) })
	}
}

func (d *daemon) settle(p *zkserve.Parcel, applied bool) {
	d.zk.Settled(p, applied)
	d.after(0, d.serveLinks)
}
