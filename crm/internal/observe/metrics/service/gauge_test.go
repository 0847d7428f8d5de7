package service

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// cluster connects gauges by pipes.
type cluster struct {
	secure func(client, server net.Conn) (net.Conn, net.Conn) // may be nil

	mu    sync.Mutex
	nodes map[string]*node
}

type node struct {
	*Gauge
	*cluster
	Member
	silent  bool // it counts as up, and answers nothing
	callers chan net.Conn
	closed  chan struct{}
	stop    func()
}

type accepted struct {
	net.Conn
	caller string
}

func (n *node) Accept() (net.Conn, error) {
	select {
	case conn := <-n.callers:
		return conn, nil
	case <-n.closed:
		return nil, net.ErrClosed
	}
}

func (n *node) Close() error                 { close(n.closed); return nil }
func (*node) Addr() net.Addr                 { return nil }
func (*node) Caller(conn net.Conn) string    { return conn.(accepted).caller }
func (*node) Parts(resource string) []string { return []string{resource} }

func (c *cluster) Members() (out []Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		out = append(out, n.Member)
	}
	return out
}

func (n *node) Dial(ctx context.Context, name string) (net.Conn, error) {
	n.mu.Lock()
	to := n.nodes[name]
	silent := to.silent
	n.mu.Unlock()
	client, server := net.Pipe()
	if n.secure != nil {
		client, server = n.secure(client, server)
	}
	if silent {
		return client, nil
	}
	select {
	case to.callers <- accepted{server, n.Name}:
		return client, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *cluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *cluster) start(t testing.TB, name, folder string, measure func(time.Duration) []metrics.Subject) *node {
	n := &node{cluster: c, Member: Member{Name: name, Up: true}, callers: make(chan net.Conn), closed: make(chan struct{})}
	n.Gauge = New(name, folder, n, hclog.NewNullLogger())
	c.change(func() { c.nodes[name] = n })
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx, n, measure, nil) })
	n.stop = func() {
		c.change(func() { n.Up = false })
		cancel()
		running.Wait()
	}
	t.Cleanup(n.stop)
	return n
}

// using measures that much memory, of the node and of a resource with the name of the amount.
func using(memory float64) func(time.Duration) []metrics.Subject {
	return func(time.Duration) []metrics.Subject {
		node, resource := metrics.NewSubject(metrics.Node, ""), metrics.NewSubject(metrics.Resource, fmt.Sprint("r", memory))
		node.Set(metrics.Memory, memory)
		resource.Set(metrics.ResourceMemory, memory)
		return []metrics.Subject{node, resource}
	}
}

// fourNodes have run for 35 seconds, and have four measurements each.
func fourNodes(t *testing.T) *cluster {
	c := &cluster{nodes: map[string]*node{}}
	for i := range 4 {
		c.start(t, fmt.Sprint("n", i+1), t.TempDir(), using(float64(i+1)))
		synctest.Wait() // its first frame goes to those that are up by now
	}
	time.Sleep(35 * time.Second)
	return c
}

func (n *node) expect(t *testing.T, q metrics.Query, want string) {
	t.Helper()
	q.Span = time.Minute
	g := n.Series(t.Context(), q)
	var got []string
	for _, s := range g.Series {
		got = append(got, s.Node+strings.ReplaceAll(fmt.Sprint(s.Peak), "NaN", "-"))
	}
	if text := strings.Join(append(got, fmt.Sprint(g.Missing)), " "); text != want {
		t.Errorf("%s answers\n%s, not\n%s", n.Name, text, want)
	}
}

func TestAnyNodeAnswersForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fourNodes(t)
		c.change(func() { c.nodes["n4"].Older = true })
		for _, name := range []string{"n1", "n3"} {
			n := c.nodes[name]
			n.expect(t, metrics.Query{}, "n1[- - 1 1 1 1] n2[- - 2 2 2 2] n3[- - 3 3 3 3] map[n4:its version does not collect metrics]")
			n.expect(t, metrics.Query{Sum: true, Nodes: []string{"n2", "n3"}}, "[- - 5 5 5 5] map[]")
			n.expect(t, metrics.Query{Resource: "r2", Points: 3}, "n2[- 2 2] map[n4:its version does not collect metrics]")
			if l := n.Latest(t.Context(), nil); len(l.Nodes) != 3 || l.Nodes[1].Resources["r2"][metrics.ResourceMemory] != 2 || l.Nodes[1].Stale || len(l.Missing) != 1 {
				t.Errorf("%+v", l)
			}
		}
	})
}

func TestALostNodesFiguresOutliveItAndReturnToIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fourNodes(t)
		n1, n2, q := c.nodes["n1"], c.nodes["n2"], metrics.Query{Nodes: []string{"n2"}, Metrics: []metrics.Metric{metrics.Memory}}
		n2.stop()
		c.nodes["n3"].stop() // one of its keepers
		time.Sleep(10 * time.Second)
		n1.expect(t, q, "n2[- - 2 2 2 -] map[n2:it is not up, and other nodes have only its last hour of metrics]")
		if l := n1.Latest(t.Context(), nil); !slices.EqualFunc(l.Nodes, []bool{false, true, true, false}, func(s metrics.Sample, stale bool) bool { return s.Stale == stale }) {
			t.Errorf("%+v", l)
		}
		if err := os.RemoveAll(string(n2.folder)); err != nil { // nothing had reached its disk
			t.Fatal(err)
		}
		c.start(t, "n2", string(n2.folder), using(7))
		time.Sleep(time.Second)
		n1.expect(t, q, "n2[- 2 2 2 2 7] map[]")
	})
}

func TestWhatHangsDelaysOnlyItsOwnFigures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fourNodes(t)
		n1, n3 := c.nodes["n1"], c.nodes["n3"]
		c.change(func() { c.nodes["n2"].silent = true })
		for range cap(n3.readers) { // reads of its disk that do not return
			n3.readers <- struct{}{}
		}
		began := time.Now()
		n1.expect(t, metrics.Query{Nodes: []string{"n2", "n3", "n4"}}, "n2[- - - 2 2 2] n3[- - 3 3 3 3] n4[- - 4 4 4 4] "+
			"map[n2:it does not answer, and other nodes have only its last hour of metrics n3:the node's disk is not responding, and other nodes have only its last hour of metrics]")
		if took := time.Since(began); took > 2*askLimit {
			t.Errorf("it took %v", took)
		}
	})
}

func TestAStoreThatCanNotBeWrittenCostsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fourNodes(t)
		n5 := c.start(t, "n5", os.DevNull, using(5))
		time.Sleep(20 * time.Second)
		if l := n5.Latest(t.Context(), nil); len(l.Nodes) != 5 {
			t.Errorf("%+v", l)
		}
		n5.stop()
		c.nodes["n3"].expect(t, metrics.Query{Nodes: []string{"n5"}, Metrics: []metrics.Metric{metrics.Memory}}, "n5[- - - 5 5 5] map[n5:it is not up, and other nodes have only its last hour of metrics]")
	})
}
