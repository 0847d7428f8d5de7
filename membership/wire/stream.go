package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// batchSize is how much is collected into one write, in bytes.
const batchSize = 64 << 10

// stream sends over one connection until it breaks, or falls quiet, or a better
// link works again.
func (o *outbox) stream(conn *tls.Conn, link int) {
	for conn != nil {
		o.setConnected(link, conn.NetConn().(*trackedConn).route)
		better, err := o.use(conn, link)
		conn.NetConn().Close()
		o.setDisconnected(err)
		conn, link = better.conn, better.link
	}
}

var errQuiet = errors.New("nothing to send")

// use sends over conn. It returns another connection when that should be used
// instead.
func (o *outbox) use(conn *tls.Conn, link int) (better attempt, err error) {
	ctx, cancel := context.WithCancel(o.ctx)
	broken := make(chan error, 1)
	found := make(chan attempt)
	life := &keepaliveConn{conn: conn, stall: o.n.timing.Stall}
	var helpers sync.WaitGroup
	helpers.Go(func() { broken <- o.watch(life) })
	helpers.Go(func() { o.lookForBetter(ctx, link, found) })
	defer func() {
		cancel()
		conn.NetConn().Close()
		helpers.Wait()
	}()
	return o.pump(ctx, life, broken, found)
}

// pump writes messages and signs of life until there is a reason to stop.
func (o *outbox) pump(ctx context.Context, life *keepaliveConn, broken <-chan error, found <-chan attempt) (better attempt, err error) {
	conn, timing := life.conn, o.n.timing
	beat := time.NewTicker(timing.Beat)
	defer beat.Stop()
	buf := make([]byte, 0, batchSize)
	lastMessage := time.Now()
	for {
		wake, batch := o.wake, o.take()
		if len(batch) > 0 {
			if life.expect() {
				beat.Reset(timing.Beat)
			}
			if err := o.write(conn, buf, batch); err != nil {
				return attempt{}, cause(conn, broken, err)
			}
			lastMessage = time.Now()
			wake = ready // look again, but first at the others
		}
		select {
		case <-ctx.Done():
			return attempt{}, ctx.Err()
		case err := <-broken:
			return attempt{}, err
		case better := <-found:
			return better, o.finish(conn, broken)
		case <-wake:
			o.tellLosses()
		case <-beat.C:
			idle := time.Since(lastMessage)
			if idle > timing.Quiet {
				return attempt{}, errQuiet
			}
			if idle > timing.Beat/2 && o.n.crowded.Load() && life.rest() {
				beat.Reset(silences * timing.Stall / 2)
				continue
			}
			if _, err := conn.Write(make([]byte, frameHead)); err != nil {
				return attempt{}, cause(conn, broken, err)
			}
		}
	}
}

var errUnread = errors.New("the link failed, and the most recent messages may have been lost")

// finish lets the peer read what was written, before conn is closed. It returns an
// error if that may not be so.
func (o *outbox) finish(conn *tls.Conn, broken <-chan error) error {
	if conn.CloseWrite() != nil {
		return errUnread
	}
	timer := time.NewTimer(o.n.timing.Stagger)
	defer timer.Stop()
	select {
	case err := <-broken:
		if errors.Is(err, io.EOF) {
			return nil // the peer closed, having read all
		}
	case <-timer.C:
	}
	return errUnread
}

// ready is a channel on which receiving never waits.
var ready = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// cause ends conn after a failed write and says why it failed. The reading side
// mostly knows better: it closed the connection under the writer.
func cause(conn *tls.Conn, broken <-chan error, err error) error {
	conn.NetConn().Close()
	if why := <-broken; !errors.Is(why, net.ErrClosed) {
		return why
	}
	return err
}

// write sends a batch. A failed one counts as lost: the peer may have some of it.
func (o *outbox) write(conn *tls.Conn, buf []byte, batch [][]byte) error {
	var err error
	if len(batch) == 1 && len(batch[0]) > batchSize { // not worth a copy
		if _, err = conn.Write(appendHead(buf, len(batch[0]))); err == nil {
			_, err = conn.Write(batch[0])
		}
	} else {
		for _, m := range batch {
			buf = append(appendHead(buf, len(m)), m...)
		}
		_, err = conn.Write(buf)
	}
	count := uint64(len(batch))
	clear(batch) // it shares memory with the queue
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		o.meter.drops[Away].Add(count)
		return err
	}
	o.status.Sent += count
	return nil
}

var errStalled = errors.New("the peer stopped reading")

// keepaliveConn is a stream whose peer has to show signs of life, unless it rests.
//
// Invariant: it rests only if the peer has shown life since the last message was begun. So a
// message on a dead link is noticed after Stall, however seldom messages are.
type keepaliveConn struct {
	conn     *tls.Conn
	stall    time.Duration
	mu       sync.Mutex
	resting  bool
	answered bool
}

// expect is called before a message. It reports whether that ends a rest.
func (l *keepaliveConn) expect() (rested bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if rested, l.resting, l.answered = l.resting, false, false; rested {
		l.extend()
	}
	return rested
}

// rest reports whether a rest begins.
func (l *keepaliveConn) rest() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.resting || !l.answered {
		return false
	}
	l.resting = true
	l.extend()
	return true
}

// showed notes a sign of life.
func (l *keepaliveConn) showed() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answered = true
	l.extend()
}

func (l *keepaliveConn) extend() {
	deadline := time.Time{}
	if !l.resting {
		deadline = time.Now().Add(l.stall)
	}
	l.conn.SetReadDeadline(deadline)
}

// watch waits for the peer's signs of life until there are none.
func (o *outbox) watch(life *keepaliveConn) error {
	conn := life.conn
	var signs [64]byte
	conn.SetReadDeadline(time.Now().Add(life.stall))
	for ; ; life.showed() {
		if _, err := conn.Read(signs[:]); err != nil {
			conn.NetConn().Close() // a writer may be blocked
			if isTimeout(err) {
				return errStalled
			}
			return err
		}
	}
}

// lookForBetter tries the links that are preferred to this one, now and then and when
// the preference changes, and hands over a connection if one works. If the addresses of this
// link have changed, any link is better.
func (o *outbox) lookForBetter(ctx context.Context, link int, found chan<- attempt) {
	again := time.NewTicker(o.n.timing.Return)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.turn:
		case <-again.C:
		}
		preferred := slices.Index(o.links(), link)
		if o.outdated(link, o.route) {
			preferred = MaxLinks
			again.Reset(o.n.timing.BackoffMax)
		}
		if preferred == 0 {
			continue
		}
		conn, better, err := o.n.connect(ctx, o.id, PeerProtocol, preferred)
		if err != nil {
			continue
		}
		select {
		case found <- attempt{conn: conn, link: better}:
		case <-ctx.Done():
			conn.NetConn().Close()
		}
		return
	}
}

func (o *outbox) setConnected(link int, r route) {
	o.mu.Lock()
	o.route = r
	again := o.status.LastError != ""
	o.cut, o.refused = false, false
	o.status.Connected, o.status.Link, o.status.Since, o.status.LastError = true, link, time.Now(), ""
	o.mu.Unlock()
	if again {
		o.n.log.Info("connected to a peer again", "peer", o.name(), "link", link)
	}
}

func (o *outbox) setDisconnected(err error) {
	o.mu.Lock()
	o.status.Connected, o.status.Since = false, time.Now()
	if err != nil && err != errQuiet {
		o.lost = true
		o.status.LastError = err.Error()
	}
	link := o.status.Link
	o.mu.Unlock()
	if err != nil && err != errQuiet && o.ctx.Err() == nil {
		o.n.log.Warn("lost the stream to a peer", "peer", o.name(), "link", link, "why", err)
	}
	o.tellLosses()
}
