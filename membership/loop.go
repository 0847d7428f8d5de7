package membership

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// request is a call into the loop. do, if set, just runs there; otherwise
// input is stepped and its outcome goes to reply.
type request struct {
	input func(key uint64) core.Input
	do    func(*core.Node)
	key   chan<- uint64
	reply chan<- reply
}

// reply is how a request ended.
type reply struct {
	Outcome
	err error
}

// handler passes what the transport delivers to the loop. When the loop lags,
// packets are dropped: everything that travels there is sent again.
type handler struct{ m *Member }

func (h handler) Datagram(from core.ID, boot uint64, link int, payload []byte, at time.Time) {
	h.offer(core.Datagram{From: from, Boot: boot, Link: link, Payload: payload, At: at})
}

func (h handler) Message(from core.ID, payload []byte) {
	h.offer(core.Message{From: from, Payload: payload})
}

// MessagesLost may be called by a transport that knows that messages to a peer
// did not get through; raft then asks that peer how far it is.
func (h handler) MessagesLost(to core.ID) { h.offer(core.Dropped{To: to}) }

func (h handler) offer(in core.Input) {
	select {
	case h.m.arrivals <- in:
	default:
	}
}

// run is the loop: the only goroutine that touches the node and the
// application.
func (m *Member) run(first []core.Effect) {
	defer m.shutdown()
	period := m.node.Period()
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	m.gather()
	for _, e := range first {
		m.perform(e)
	}
	m.step(core.Tick{})
	for m.Err() == nil {
		if p := m.node.Period(); p != period {
			period = p
			ticker.Reset(p)
		}
		var more <-chan struct{}
		if len(m.todo) > 0 {
			more = always
		}
		select {
		case <-m.stop:
			return
		case <-more:
			// select chooses at random, so a backlog could win over the tick many times in a row and
			// hold the heartbeats up. A tick that is due goes first.
			select {
			case <-ticker.C:
				m.tick()
			default:
				m.collect()
			}
			m.work()
		case <-ticker.C:
			m.tick()
		case in := <-m.arrivals:
			m.step(in)
		case <-m.written.ready:
			for _, p := range m.written.take() {
				m.step(p)
			}
		case <-m.gone.ready:
			for _, key := range m.gone.take() {
				delete(m.waiters, key)
				m.step(core.Abandon{Key: key})
			}
		case r := <-m.requests:
			m.serve(r)
		}
	}
}

func (m *Member) tick() {
	m.collect()
	if p, ok := m.transport.(prober); ok {
		for _, from := range p.Answers() {
			m.step(core.Answered{From: from})
		}
	}
	if p, ok := m.transport.(linkProber); ok {
		for _, to := range p.Unasked() {
			m.step(core.Answered{From: to, Unasked: true})
		}
	}
	m.step(core.Tick{})
	m.refresh()
}

// always is a closed channel: a select case that is always ready.
var always = func() <-chan struct{} { c := make(chan struct{}); close(c); return c }()

// gather makes the transport buffer heartbeats until the next tick and send them in batches.
// The detector acts only on ticks, and waking up for each packet is most of an idle daemon's cost.
func (m *Member) gather() {
	if g, ok := m.transport.(gatherer); ok {
		g.Gather(true)
	}
}

// collect takes what has arrived by now, so that the tick judges by all of it.
func (m *Member) collect() {
	if g, ok := m.transport.(gatherer); ok {
		g.Collect()
	}
	for range len(m.arrivals) {
		m.step(<-m.arrivals)
	}
}

func (m *Member) serve(r request) {
	if r.do != nil {
		r.do(m.node)
		close(r.reply)
		return
	}
	m.nextKey++
	m.waiters[m.nextKey] = r.reply
	r.key <- m.nextKey
	m.step(r.input(m.nextKey))
}

// step feeds the node and carries out what it asks for.
func (m *Member) step(in core.Input) {
	behind := len(m.todo) > 0 // then the loop decides when it is time to work
	for _, e := range m.node.Step(time.Now(), in) {
		m.perform(e)
	}
	if g, ok := m.transport.(gatherer); ok {
		g.Flush()
	}
	if m.node.Changes() != m.changed {
		v := m.node.View()
		m.changed = v.Change
		m.todo = append(m.todo, v)
	}
	if !behind && !m.working {
		m.work()
	}
}

// refresh renews the times and ages in the View.
func (m *Member) refresh() {
	if len(m.todo) > 0 {
		return // it would tell of what is not carried out yet
	}
	m.view.Store(new(m.node.View()))
}

// workTime is how long the application may keep the loop, but for one entry or snapshot.
// It is a fifth of a tick.
func (m *Member) workTime() time.Duration { return m.node.Period() / 5 }

// work carries out what waits for the application, in its order, and leaves the rest for
// later when it takes long: thousands of entries are replayed when a daemon starts, and its
// heartbeats have to leave meanwhile, or the others would have the node fenced.
//
// Invariant: a caller that reads the View, an event or an answer finds in the application
// all that was decided before it.
func (m *Member) work() {
	m.working = true
	defer func() { m.working = false }()
	for until := time.Now().Add(m.workTime()); len(m.todo) > 0 && m.Err() == nil; {
		next := m.todo[0]
		m.todo[0] = nil
		if m.todo = m.todo[1:]; len(m.todo) == 0 {
			m.todo = nil
		}
		if in := m.carryOut(next); in != nil {
			m.step(in)
		}
		if time.Now().After(until) {
			return
		}
	}
}

// perform carries out one effect, or leaves it to work. Messages and writes do not wait for
// the application: raft counts on the disk alone.
func (m *Member) perform(e core.Effect) {
	switch e := e.(type) {
	case core.SetPeers:
		m.transport.SetPeers(e.Self, e.Peers)
		m.keepSelf(e.Self)
		m.keepPeers(e)
	case core.SendDatagram:
		m.transport.SendDatagram(e.To, e.Link, e.Payload)
	case core.Probe:
		if p, ok := m.transport.(linkProber); ok {
			p.ProbeExcept(e.To, e.Skip)
		} else if p, ok := m.transport.(prober); ok {
			p.Probe(e.To)
		}
	case core.Prefer:
		if c, ok := m.transport.(chooser); ok {
			c.Prefer(e.To, e.Links)
		}
	case core.SendMessage:
		m.transport.SendMessage(e.To, e.Payload)
	case core.Persist:
		m.writes.put(func() {
			began := time.Now()
			m.written.put(core.Persisted{Seq: e.Seq, Err: m.disk.Write(e.Write)})
			if m.cfg.Latency != nil {
				m.cfg.Latency.ObserveFsync(time.Since(began))
			}
		})
	case core.ReadBulk:
		m.transfers.put(func() { m.written.put(m.readBulk(e)) })
	case core.WriteBulk:
		m.transfers.put(func() { m.written.put(m.writeBulk(e)) })
	case core.DiscardBulk:
		m.transfers.put(m.disk.DiscardBulk)
	default:
		m.todo = append(m.todo, e)
	}
}

// carryOut does what has its place in the order of the log; it may answer with a new input.
func (m *Member) carryOut(what any) core.Input {
	switch e := what.(type) {
	case core.View:
		if e.Quorum && !m.hadQuorum {
			m.hadQuorum = true
			m.keepBoot(e.Boot)
		}
		m.view.Store(&e)
		m.publish(e)
	case core.Apply:
		value := m.apply(e)
		m.resolve(e.Key, reply{Outcome: Outcome{Index: e.Entry.Index, Term: e.Entry.Term, Value: value}})
	case core.Resolved:
		m.resolve(e.Key, reply{Outcome: Outcome{Index: e.Index, Term: e.Term, Value: e.Value}, err: e.Err})
	case core.Restore:
		if err := m.restore(e); err != nil {
			m.fail(fmt.Errorf("membership: the application rejected the snapshot: %w", err))
		}
	case core.TakeSnapshot:
		return m.takeSnapshot(e)
	case core.ReadSnapshot:
		m.workers.Go(func() { m.written.put(m.readSnapshot(e)) })
	case core.Notify:
		m.addEvent(e.Event)
	case core.Fatal:
		m.fail(e.Err)
	}
	return nil
}

// keepSelf writes our own record and the address book to our files when they changed: the
// next start binds these addresses.
func (m *Member) keepSelf(self core.Peer) {
	book := m.node.AddressBook()
	if reflect.DeepEqual(self, m.id.Self) && reflect.DeepEqual(book, m.id.Book) {
		return
	}
	m.id.Self, m.id.Book = self.Clone(), book
	id := m.id
	m.writes.put(func() {
		if err := writeJSON(identityFile(m.cfg.Dir), id); err != nil {
			m.logger.Error("cannot store this node's new addresses and keys; after a restart the daemon will use the old ones", "error", err)
		}
	})
}

// resolve answers the caller that waits for key; 0 is nobody.
func (m *Member) resolve(key uint64, r reply) {
	if w := m.waiters[key]; w != nil {
		delete(m.waiters, key)
		w <- r
	}
}

// fail records why this member stops.
func (m *Member) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err != nil {
		return
	}
	m.err = err
	if errors.Is(err, core.ErrRemoved) {
		m.logger.Info("the membership service is stopping", "reason", err)
		return
	}
	if s := (*core.StartOver)(nil); errors.As(err, &s) {
		m.logger.Warn("the membership service is restarting", "reason", err)
		return
	}
	m.logger.Error("the membership service has failed", "error", err)
}

// shutdown closes the transport first, then notifies all waiters.
func (m *Member) shutdown() {
	if err := m.transport.Close(); err != nil {
		m.logger.Warn("cannot close the cluster transport", "error", err)
	}
	m.mu.Lock()
	for ch := range m.watchers {
		close(ch)
	}
	m.watchers = nil
	m.mu.Unlock()
	close(m.done)
}

// runStorage does the writes, in order. While one hangs the loop goes on.
func (m *Member) runStorage() {
	defer close(m.storageD)
	defer func() {
		if err := m.disk.Close(); err != nil {
			m.logger.Error("cannot close the Raft log", "error", err)
		}
		m.startOver()
	}()
	var transfers sync.WaitGroup
	transfers.Go(m.runTransfers)
	m.runQueue(m.writes)
	transfers.Wait()
}

// runQueue calls the queued functions in order until the member stops.
func (m *Member) runQueue(q *queue[func()]) {
	for {
		for _, do := range q.take() {
			select {
			case <-m.done:
				return
			default:
			}
			do()
		}
		select {
		case <-q.ready:
		case <-m.done:
			return
		}
	}
}
