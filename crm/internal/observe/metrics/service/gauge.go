package service

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics/ringfile"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Member is a node that may have figures.
type Member struct {
	Name  string
	Up    bool
	Older bool // its version measures nothing
}

// Cluster is the way to the other nodes.
type Cluster interface {
	// Members include this node.
	Members() []Member
	// Dial connects to a member's [Protocol].
	Dial(ctx context.Context, node string) (net.Conn, error)
	// Caller is the member at the other end of an accepted connection, or "".
	Caller(net.Conn) string
	// Parts are the name of a resource and those of its members.
	Parts(resource string) []string
}

// Gauge has the figures of one node.
type Gauge struct {
	self    string
	folder  ringfile.Folder
	cluster Cluster
	log     hclog.Logger

	newest  atomic.Pointer[metrics.Frame]
	writes  chan write
	unsent  chan metrics.Frame
	readers chan struct{} // a value for each goroutine that reads the disk
	all     latestCache
}

// New makes a gauge that keeps its files in a folder. It does nothing until Run.
func New(self, folder string, cluster Cluster, log hclog.Logger) *Gauge {
	return &Gauge{
		self: self, folder: ringfile.Folder(folder), cluster: cluster, log: log,
		writes: make(chan write, 16), unsent: make(chan metrics.Frame, 1), readers: make(chan struct{}, 2),
	}
}

// endLimit is how long the end waits for a disk that hangs.
const endLimit = time.Second

// Run calls measure at each interval, and serves the other members at l, until ctx ends. It sends each frame to
// measured, unless that is full.
func (g *Gauge) Run(ctx context.Context, l net.Listener, measure func(sinceStart time.Duration) []metrics.Subject, measured chan<- metrics.Frame) {
	var work sync.WaitGroup
	work.Go(func() { g.measure(ctx, measure, measured) })
	work.Go(func() { g.write(ctx) })
	work.Go(func() { g.send(ctx) })
	work.Go(func() { g.serve(ctx, l) })
	<-ctx.Done()
	l.Close()
	ended := make(chan struct{})
	go func() {
		work.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(endLimit):
	}
}

// measure follows the wall clock, so that all nodes measure at the same moments.
func (g *Gauge) measure(ctx context.Context, measure func(time.Duration) []metrics.Subject, measured chan<- metrics.Frame) {
	next := time.NewTimer(0)
	defer next.Stop()
	for start := time.Now(); ; {
		if notify.Wait(ctx, next.C) != nil {
			return
		}
		now := time.Now()
		at := now.Add(time.Second).Truncate(metrics.Interval) // a clock that is being slewed wakes it a little early
		f := metrics.Frame{At: max(0, at.Unix()), Subjects: measure(now.Sub(start))}
		g.newest.Store(&f)
		offer(g.writes, write{node: g.self, frame: f})
		offer(g.unsent, f)
		offer(measured, f)
		next.Reset(min(time.Until(at.Add(metrics.Interval)), metrics.Interval+time.Second))
	}
}

// offer drops a value for which there is no room.
func offer[T any](to chan<- T, value T) {
	select {
	case to <- value:
	default:
	}
}

// write is a new frame of a node, or earlier ones of this node.
type write struct {
	node    string
	frame   metrics.Frame
	earlier []metrics.Frame
}

func (g *Gauge) file(node string) ringfile.File {
	if node == g.self {
		return g.folder.Own()
	}
	return g.folder.Copy(node)
}

func (g *Gauge) write(ctx context.Context) {
	var warned time.Time
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case w := <-g.writes:
			if w.earlier != nil {
				err = g.folder.Own().Fill(w.earlier)
			} else {
				err = g.folder.Add(g.file(w.node), w.frame)
			}
		}
		if err != nil && time.Since(warned) > time.Hour {
			warned = time.Now()
			g.log.Warn("cannot store metrics, so graphs will have a gap", "error", err)
		}
	}
}

// fromDisk runs a read aside, and gives up when ctx ends. A disk that hangs holds only a few goroutines.
func fromDisk[T any](ctx context.Context, g *Gauge, read func() T) (none T, err error) {
	select {
	case g.readers <- struct{}{}:
	case <-ctx.Done():
		return none, errSlowDisk
	}
	done := make(chan T, 1)
	go func() {
		done <- read()
		<-g.readers
	}()
	select {
	case found := <-done:
		return found, nil
	case <-ctx.Done():
		return none, errSlowDisk
	}
}
