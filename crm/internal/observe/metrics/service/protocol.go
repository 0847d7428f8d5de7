package service

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Protocol is the name under which members connect. The first byte says what for.
const Protocol = "holdfast-figures/1"

const (
	opKeep = 'k' // records follow
	opAsk  = 'a' // a question follows, and gets an answer
)

const (
	askLimit    = 2 * time.Second
	diskLimit   = askLimit - 500*time.Millisecond
	maxQuestion = 1 << 20
	maxAnswer   = 64 << 20
)

var errSlowDisk = errors.New("the node's disk is not responding")

// question asks a member for what it has of one node.
type question struct {
	Node string        `json:"node"`
	Plot *metrics.Plot `json:"plot,omitempty"` // without it, the newest sample
}

type answer struct {
	Series []packed        `json:"series,omitempty"`
	Sample *metrics.Sample `json:"sample,omitempty"`
	Newest int64           `json:"newest"` // the time of the last frame that it has used; 0 is none
	Frames int             `json:"frames"` // how many it has used
	Error  string          `json:"error,omitempty"`
}

func (g *Gauge) serve(ctx context.Context, l net.Listener) {
	var callers sync.WaitGroup
	defer callers.Wait()
	for {
		conn, err := l.Accept()
		if err != nil {
			return // it fails only when it is closed
		}
		callers.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			if err := g.serveOne(ctx, conn); err != nil && !errors.Is(err, io.EOF) && ctx.Err() == nil {
				g.log.Debug("a metrics connection was closed", "from", conn.RemoteAddr(), "error", err)
			}
		})
	}
}

func (g *Gauge) serveOne(ctx context.Context, conn net.Conn) error {
	caller, op := g.cluster.Caller(conn), []byte{0}
	if caller == "" || caller == g.self {
		return errors.New("the caller is not another cluster node")
	}
	if err := conn.SetDeadline(time.Now().Add(2 * askLimit)); err != nil {
		return err
	}
	if _, err := io.ReadFull(conn, op); err != nil {
		return err
	}
	if op[0] == opKeep {
		return g.keep(ctx, conn, caller)
	}
	var q question
	if err := json.NewDecoder(io.LimitReader(conn, maxQuestion)).Decode(&q); err != nil {
		return err
	}
	if op[0] != opAsk || q.Plot != nil && !q.Plot.Valid() {
		return errors.New("this version does not support the request")
	}
	return json.NewEncoder(conn).Encode(g.answer(ctx, q))
}

func (g *Gauge) answer(ctx context.Context, q question) answer {
	if f := g.newest.Load(); f != nil && q.Plot == nil && q.Node == g.self {
		return answer{Sample: new(f.Sample(q.Node)), Newest: f.At}
	}
	ctx, cancel := context.WithTimeout(ctx, diskLimit)
	defer cancel()
	a, err := fromDisk(ctx, g, func() answer { return g.read(q) })
	if err != nil {
		a.Error = err.Error()
	}
	return a
}

func (g *Gauge) read(q question) (a answer) {
	file, p := g.file(q.Node), q.Plot
	if p == nil {
		var newest metrics.Frame
		file.Each(0, 0, math.MaxInt64, func(f metrics.Frame) {
			if f.At > newest.At {
				newest = metrics.Frame{At: f.At, Subjects: append(newest.Subjects[:0], f.Subjects...)}
			}
		})
		if a.Newest = newest.At; a.Newest != 0 {
			a.Sample = new(newest.Sample(q.Node))
		}
		return a
	}
	file.NodeOnly = !slices.ContainsFunc(p.Metrics, func(m metrics.Metric) bool { return m.Info().Kind != metrics.Node })
	series := p.Draw(q.Node, func(tell func(metrics.Frame)) {
		file.Each(p.Tier, p.Start, p.End(), func(f metrics.Frame) {
			a.Newest, a.Frames = max(a.Newest, f.At), a.Frames+1
			tell(f)
		})
	})
	for _, s := range series {
		a.Series = append(a.Series, pack(s))
	}
	return a
}

// ask puts a question to a member, which may be this node.
func (g *Gauge) ask(ctx context.Context, member string, q question) (a answer) {
	if member == g.self {
		return g.answer(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	conn, err := g.cluster.Dial(ctx, member)
	if err == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		text, _ := json.Marshal(q) // it has only names and whole numbers
		if _, err = conn.Write(append([]byte{opAsk}, text...)); err == nil {
			err = json.NewDecoder(io.LimitReader(conn, maxAnswer)).Decode(&a)
		}
	}
	if err != nil {
		g.log.Debug("a member returned no metrics", "member", member, "error", err)
		return answer{Error: "it does not answer"}
	}
	return a
}
