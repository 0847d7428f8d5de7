package balance

import (
	"context"
	"io"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// director keeps the kernel's table of one running virtual server up to date. The resource's lock
// guards its fields.
type director struct {
	*resource
	ctx        context.Context // ends with the stop
	end        context.CancelFunc
	judge      *judge
	unrecorded chan struct{} // the verdicts may differ from those in the log
	inherited  atomic.Bool   // the verdicts in the log have been read

	silent   atomic.Pointer[[]netip.AddrPort] // the servers that answer no client; see watchAnswers
	unrouted atomic.Pointer[netip.Addr]       // a client of those to which this node has no route
	refused  atomic.Bool                      // one of those refuses connections

	unchecked atomic.Pointer[[]netip.AddrPort] // the ports in rotation that no check asks

	service   Service
	instances []Server
	settings  map[string]Setting
	findings  map[string]finding // of the latest plan

	started int64          // Unix milliseconds
	former  []table.Target // those of the start that are still in the table

	status    Status          // the latest decision
	applied   table.Table     // what we last gave the kernel
	condition table.Condition // of the kernel's table, compared with applied
	cutter    cutter
	guard     io.Closer // nil if there is none
	guarded   []Listen  // the ports for which a guard was last asked
	written   string    // the memo on disk

	// spared are the failed servers that keep their connections, each with the time since which
	// another server passes. It is zero while none does.
	spared map[netip.AddrPort]time.Time

	finishing map[string]bool // the failed servers that keep their connections for a drain, by name

	quorate bool   // the quorum has been reached since the start or the last reload
	ailing  bool   // the last monitor did not find it well
	told    string // the last health that the watch was told of
}

// direct makes this node the director, beginning with what the memo says.
func (r *resource) direct(s Service, m memo) *director {
	d := &director{resource: r, unrecorded: make(chan struct{}, 1), service: s, instances: m.Instances, settings: m.Settings, applied: m.Table}
	d.started, d.former = m.Started, m.Table.Former
	d.ctx, d.end = context.WithCancel(r.agent.life)
	d.judge = newJudge(m.Verdicts, r.agent.ask, func() { notify.Send(r.wake) })
	d.spared = map[netip.AddrPort]time.Time{}
	for _, server := range s.Decide(s.Members(m.Instances), nil, m.Verdicts).Servers {
		if server.State == Failed { // if it is still in the table, it was spared
			d.spared[server.addrPort()] = time.Time{}
		}
	}
	r.director = d
	if r.resumed != nil {
		d.guard, d.guarded, r.resumed = r.resumed, m.Table.Listen, nil
	}
	r.agent.background(d.run)
	d.watchAnswers()
	r.agent.background(func() { d.record(d.ctx) })
	return d
}

// dismiss ends the director's work, if there is one, and leaves the table as it is.
func (r *resource) dismiss() {
	if d := r.director; d != nil {
		d.end()
		d.judge.running.Wait()
		d.dropGuard()
		r.director = nil
	}
	if r.resumed != nil {
		_ = r.resumed.Close() // as in dropGuard
		r.resumed = nil
	}
	r.applied.Store(nil)
	r.silence.Store(nil)
	r.agent.mu.Lock()
	defer r.agent.mu.Unlock()
	delete(r.agent.checks, r.name)
}

// run updates after every change, and once a second, since a drain expires without one.
func (d *director) run() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for complained := ""; d.acquire(d.ctx) == nil; {
		var changed <-chan struct{}
		if c := d.agent.cluster(); c != nil {
			changed = c.Changed()
		}
		if d.ctx.Err() != nil {
			d.release()
			return
		}
		if err := d.update(false); err == nil {
			complained = ""
		} else if err.Error() != complained {
			complained = err.Error()
			d.agent.log.Warn("cannot update a virtual server; trying again every second", "resource", d.name, "error", err)
			d.tell(false, "%v", err)
		}
		d.release()
		select {
		case <-d.ctx.Done():
		case <-d.wake:
		case <-changed:
		case <-tick.C:
		}
	}
}

// plan gathers the inputs and decides.
func (d *director) plan() (Status, memo) {
	if c := d.agent.cluster(); c != nil {
		if !d.inherited.Load() {
			d.judge.inherit(c.Verdicts(d.name))
		}
		defer d.inherited.Store(true)
		d.settings = c.Settings(d.name)
		var instances []Server
		if d.service.Clone != "" {
			instances = c.Instances(d.service.Clone)
		}
		d.cutter.noteDeparted(d.service.Members(d.instances), d.service.Members(instances))
		d.instances = instances
		d.judge.know(c.Settings(d.name)) // read after the instances, so that they tell why one is gone
	}
	members := d.service.Members(d.instances)
	d.judge.follow(d.ctx, d.service, members)
	verdicts, findings := d.judge.report()
	d.findings = findings
	st, now := d.service.Decide(members, d.withDoubts(members), verdicts), time.Now()
	t := d.withFormer(d.service.tableFor(st, d.spare(st, now)...), now)
	return st, memo{Started: d.started, Table: t, Instances: d.instances, Settings: d.settings, Verdicts: verdicts}
}

// withDoubts are the settings, in which the servers are marked whose latest answer was bad.
func (d *director) withDoubts(members []Server) map[string]Setting {
	settings := map[string]Setting{}
	for _, m := range members {
		set := d.settings[m.Name]
		answer := d.findings[m.Name].complaint
		set.doubted = answer != nil && !answer.Unable
		settings[m.Name] = set
	}
	return settings
}

// enforce gives the kernel the wanted table, whatever it has.
func (d *director) enforce() error {
	st, want := d.plan()
	return d.apply(st, want, true)
}

// update follows changes of the servers, and repairs the table if the watch allows it. It reads the
// kernel's table if look is set or there is a reason to.
//
// A table that somebody else changed, and that we may not repair, is not touched at all.
func (d *director) update(look bool) error {
	defer notify.Send(d.unrecorded)
	st, want := d.plan()
	before, changed := d.condition, !want.Table.Equal(d.applied)
	if d.suspect.Swap(false) || look || changed || before != table.Intact {
		condition, err := d.agent.kernel(d.applied.Method).Inspect(d.name, d.applied)
		if err != nil {
			d.suspect.Store(true)
			return err
		}
		d.condition = condition
	}
	found := d.condition
	if found != table.Intact && !d.mayRepair() {
		if found != before {
			d.tell(false, "%s", d.damage(found))
		}
		if d.watch != nil { // without one it is not known yet whether the table is left alone
			d.dropGuard()
			d.resource.unrepaired.Store(&harm{found, d.damage(found)})
		}
		d.status, d.status.Damage = st, d.damage(found)
		return nil
	}
	if err := d.apply(st, want, changed || found != table.Intact); err != nil {
		return err
	}
	if found != table.Intact {
		d.tell(true, "%s; it was restored", d.damage(found))
	}
	return nil
}

// apply writes the table if it has to, and does what follows from it.
func (d *director) apply(st Status, want memo, write bool) error {
	k := d.agent.kernel(want.Table.Method)
	if write {
		if err := k.Apply(d.name, want.Table); err != nil {
			return err
		}
		if err := d.removePorts(want.Table); err != nil {
			return err
		}
	}
	d.cutter.noteChange(d.applied, want.Table, st)
	d.status, d.applied, d.condition = st, want.Table, table.Intact
	d.resource.applied.Store(&want.Table)
	d.resource.unrepaired.Store(nil)
	d.noteUnchecked()
	d.raiseGuard()
	if cuts := d.cutter.due(d.someoneServes(st)); len(cuts) > 0 {
		if err := k.Cut(d.applied, cuts); err != nil {
			d.agent.log.Warn("cannot close the connections of a failed server", "resource", d.name, "error", err)
		}
	}
	d.writeMemo(want)
	d.noteHealth()
	return nil
}

// removePorts deletes the IPVS services of ports that are no longer wanted. An nftables table is
// replaced as a whole.
func (d *director) removePorts(want table.Table) error {
	if want.Method == table.NAT {
		return nil
	}
	gone := d.applied
	gone.Listen = nil
	for _, l := range d.applied.Listen {
		for _, port := range l.Ports() {
			if !want.Listens(l.Protocol, port) {
				gone.Listen = append(gone.Listen, Listen{Protocol: l.Protocol, First: port, Last: port})
			}
		}
	}
	return d.agent.lvs.Remove(d.name, gone)
}

// raiseGuard protects connections from a flush of the ruleset, where the kernel can do that.
func (d *director) raiseGuard() {
	if d.applied.Method != table.NAT || slices.Equal(d.guarded, d.applied.Listen) {
		return
	}
	d.dropGuard()
	guard, err := d.agent.nft.Guard(d.name, d.applied)
	if err != nil {
		d.agent.log.Warn("cannot protect active connections from being reset by 'nft flush ruleset'; this protection requires Linux 5.12 or later", "resource", d.name, "error", err)
	}
	d.guard, d.guarded = guard, d.applied.Listen
}

func (d *director) dropGuard() {
	if d.guard != nil {
		_ = d.guard.Close() // if the deletion fails, the table goes with its socket
	}
	d.guard, d.guarded = nil, nil
}

// damage says what somebody did to the table.
func (d *director) damage(c table.Condition) string {
	what := "the nftables table " + nft.Prefix + d.name
	if d.applied.Method != table.NAT {
		what = "the IPVS service on " + d.applied.Address.String()
	}
	if c == table.Absent {
		return what + " was removed outside the cluster"
	}
	return what + " was changed outside the cluster"
}
