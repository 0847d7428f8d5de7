package main

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// The client's timeouts add to each measured outage, so they are short.
const (
	writeEvery   = 5 * time.Millisecond
	dialLimit    = 100 * time.Millisecond // for a TCP connection to one host
	connectLimit = 400 * time.Millisecond // for being let in there
	answerLimit  = 300 * time.Millisecond // for a row
)

// database is a product, whichever manager runs it.
type database interface {
	// prepare configures all hosts, and gives the first one data.
	prepare(context.Context, *bed) error
	// connect finds the primary among some addresses.
	connect(ctx context.Context, b *bed, where []string) (session, error)
}

// session is a client's connection to a primary.
type session interface {
	add(ctx context.Context, id int) (host string, err error)
	all(context.Context) (ids []string, err error)
	replicated(context.Context) bool // two replicas follow
	Close() error
}

func (b *bed) connect(ctx context.Context, where []string) (session, error) {
	return b.db.connect(ctx, b, where)
}

// dial connects from outside the cluster.
func (b *bed) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = hosts.Inside(b.lab.Init(hosts.Client), func() error {
		conn, err = (&net.Dialer{Timeout: dialLimit}).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// firstSession tries addresses in turn.
func firstSession(ctx context.Context, where []string, open func(context.Context, string) (session, error)) (s session, err error) {
	for _, address := range where {
		limited, cancel := context.WithTimeout(ctx, connectLimit)
		s, err = open(limited, address)
		if cancel(); err == nil {
			break
		}
	}
	return s, err
}

// row is one that was confirmed.
type row struct {
	id   int
	at   time.Time
	host string // whose server confirmed it
}

// writer is a client that writes all the time, and remembers what it was told.
type writer struct {
	bed   *bed
	where []string
	end   context.CancelFunc
	done  chan struct{}

	mu   sync.Mutex
	rows []row
	last error
}

// write begins to write rows from an id on.
func (b *bed) write(ctx context.Context, where []string, first int) *writer {
	ctx, end := context.WithCancel(ctx)
	w := &writer{bed: b, where: where, end: end, done: make(chan struct{})}
	go func() {
		defer close(w.done)
		w.work(ctx, first)
	}()
	return w
}

func (w *writer) work(ctx context.Context, id int) {
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	var conn session
	for ; ; id++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			if conn != nil {
				_ = conn.Close() // the server notices, whatever comes of it
			}
			return
		}
		var err error
		if conn == nil {
			conn, err = w.bed.connect(ctx, w.where)
		}
		var host string
		if err == nil {
			short, cancel := context.WithTimeout(ctx, answerLimit)
			host, err = conn.add(short, id)
			cancel()
		}
		w.mu.Lock()
		if w.last = err; err == nil {
			w.rows = append(w.rows, row{id, time.Now(), host})
		}
		w.mu.Unlock()
		if err != nil && conn != nil {
			_ = conn.Close() // the next row has a connection of its own
			conn = nil
		}
	}
}

// steady is how long rows have to be confirmed without a pause before the service counts as
// there, and pause is what counts as one.
const (
	steady = time.Second
	pause  = 250 * time.Millisecond
)

// serving says where rows have been confirmed for a while, and why not if they have not.
func (w *writer) serving() (host string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	next := time.Now()
	for _, r := range slices.Backward(w.rows) {
		if next.Sub(r.at) > pause || host != "" && host != r.host {
			break
		}
		if host, next = r.host, r.at; time.Since(r.at) > steady {
			return host, nil
		}
	}
	return "", errors.Join(errors.New("rows are not confirmed steadily"), w.last)
}

// outage is the longest time between two confirmed rows since a moment.
func (w *writer) outage(since time.Time) (long time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := since
	for _, r := range w.rows {
		if r.at.After(since) {
			long = max(long, r.at.Sub(last))
		}
		last = r.at
	}
	return long
}

// stop ends the writing and counts the confirmed rows, and those that are not there.
func (w *writer) stop(ctx context.Context) (confirmed, lost int, err error) {
	w.end()
	<-w.done
	var found []string
	if err := await(ctx, "reading the table", time.Minute, func(ctx context.Context) error {
		conn, err := w.bed.connect(ctx, w.where)
		if err != nil {
			return err
		}
		defer conn.Close()
		found, err = conn.all(ctx)
		return err
	}); err != nil {
		return 0, 0, err
	}
	there := lists.Set(found)
	for _, r := range w.rows {
		if !there[strconv.Itoa(r.id)] {
			lost++
		}
	}
	return len(w.rows), lost, nil
}
