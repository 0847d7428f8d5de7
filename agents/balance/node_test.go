package balance

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// memoryCluster is the cluster's state for one virtual server.
type memoryCluster struct {
	mu        sync.Mutex
	instances []Server
	settings  map[string]Setting
	verdicts  map[string]Verdict
	noQuorum  bool
	elsewhere bool
	changed   chan struct{}
}

func newCluster() *memoryCluster { return &memoryCluster{changed: make(chan struct{})} }

func locked[T any](c *memoryCluster, field *T) T {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *field
}

func (c *memoryCluster) Instances(string) []Server          { return locked(c, &c.instances) }
func (c *memoryCluster) Settings(string) map[string]Setting { return locked(c, &c.settings) }
func (c *memoryCluster) Verdicts(string) map[string]Verdict { return locked(c, &c.verdicts) }
func (c *memoryCluster) RunsElsewhere(string) bool          { return locked(c, &c.elsewhere) }
func (c *memoryCluster) Changed() <-chan struct{}           { return locked(c, &c.changed) }

func (c *memoryCluster) Record(ctx context.Context, _ string, all map[string]Verdict) error {
	if locked(c, &c.noQuorum) {
		<-ctx.Done()
		return ctx.Err()
	}
	c.change(func() { c.verdicts = all })
	return nil
}

func (c *memoryCluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	close(c.changed)
	c.changed = make(chan struct{})
}

// node drives an agent with the resource "lb", as the executor does.
type node struct {
	t         *testing.T
	agent     *Agent
	dir       string
	params    map[string]string
	events    chan agents.Event
	leftAlone atomic.Bool
	unwatch   func()
}

func newNode(t *testing.T, cluster Cluster, params map[string]string) *node {
	n := &node{t: t, dir: t.TempDir(), params: maps.Clone(params), events: make(chan agents.Event, 1000), unwatch: func() {}}
	n.agent = New(Config{RunDir: n.dir})
	n.agent.Join(cluster)
	t.Cleanup(func() {
		n.expect(agents.Stop, agents.OK)
		n.unwatch()
		n.agent.Close()
	})
	return n
}

func (n *node) expect(action agents.Action, code agents.Code) agents.Result {
	n.t.Helper()
	req := request("lb", n.params)
	req.Action = action
	r := n.agent.Run(context.Background(), req)
	if r.Status != agents.Done || r.Code != code {
		n.t.Fatalf("%s: %s; want %s", action, r, code)
	}
	return r
}

// byHand runs an action in an agent of its own, as 'crm resource debug' does.
func (n *node) byHand(action agents.Action) {
	n.t.Helper()
	other := &node{t: n.t, params: n.params, agent: New(Config{RunDir: n.dir})}
	defer other.agent.Close()
	other.expect(action, agents.OK)
}

func (n *node) start() *node {
	n.t.Helper()
	n.expect(agents.Start, agents.OK)
	n.watch()
	return n
}

// watch returns when the watch is established.
func (n *node) watch() {
	n.unwatch()
	ctx, cancel := context.WithCancel(context.Background())
	req := request("lb", maps.Clone(n.params))
	req.LeftAlone = n.leftAlone.Load
	var watching sync.WaitGroup
	watching.Go(func() {
		if err := n.agent.Watch(ctx, req, func(e agents.Event) { n.events <- e }); err != nil {
			n.t.Error(err)
		}
	})
	n.unwatch = func() { cancel(); watching.Wait() }
	r := n.agent.resource("lb")
	testenv.Await(n.t, "the watch is established", func() bool {
		must(n.t, r.acquire(ctx))
		defer r.release()
		return r.watch != nil
	})
}

func (n *node) reload(name, value string) {
	n.t.Helper()
	n.params = maps.Clone(n.params)
	n.params[name] = value
	n.expect(reloadAgent, agents.OK)
}

// restartDaemon replaces the agent with one that has not joined a cluster.
func (n *node) restartDaemon() {
	n.unwatch()
	n.agent.Close()
	ipvs := n.agent.lvs
	n.agent = New(Config{RunDir: n.dir})
	n.agent.lvs = ipvs
}

func (n *node) status() Status {
	n.t.Helper()
	st, err := n.agent.Status(context.Background(), "lb")
	must(n.t, err)
	return st
}

// await waits until the servers are in the given states.
func (n *node) await(states ...State) {
	n.t.Helper()
	testenv.Await(n.t, "the servers have the wanted states", func() bool {
		servers := n.status().Servers
		for i, s := range servers {
			if len(servers) != len(states) || s.State != states[i] {
				return false
			}
		}
		return true
	})
}

// event waits for the next event that is, or is not, about a repair.
func (n *node) event(mended bool) agents.Event {
	n.t.Helper()
	for limit := time.After(patience); ; {
		select {
		case e := <-n.events:
			if e.Mended == mended {
				return e
			}
		case <-limit:
			n.t.Fatal("the watch told nothing")
		}
	}
}
