package lease

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// node is a member with a valid lease, on which the resource db is known to be stopped. It is its own watchdog.
type node struct {
	Keeper
	state    *state.State
	now      time.Time
	runs     executor.Runs
	commands bool

	stopped, fed bool
	nowayout     error
	pause        time.Duration // of the daemon, just before it arms the watchdog
}

func (*node) Timeout() time.Duration { return 10 * time.Second }
func (n *node) Feed() error          { n.fed = true; return nil }
func (n *node) Suspend() error       { n.stopped = n.nowayout == nil; return n.nowayout }
func (n *node) Resume() error        { n.stopped, n.now = false, n.now.Add(n.pause); return nil }

func newNode() *node {
	s := state.New()
	s.Config.Policy = &policy.Config{Resources: []policy.Resource{{
		ID: "group", Kind: policy.Group, Children: []policy.Resource{{ID: "db", Kind: policy.Primitive, Class: "holdfast", Type: "fake"}},
	}}}
	s.Index, s.Nodes["n1"] = 1, &state.Node{
		Name: "n1", Phase: state.PhaseMember, Boot: 1, Incarnation: 1, Watchdog: state.Watchdog{TimeoutMS: 10_000, Lease: true},
		History: map[string]*state.ResourceHistory{"db": {Class: "holdfast", Type: "fake"}},
	}
	n := &node{state: s, now: time.Unix(1000, 0), runs: executor.Runs{}}
	n.record(policy.TaskStop)
	n.Keeper = Keeper{
		Node: "n1", Boot: 1, Incarnation: 1,
		Now: func() time.Time { return n.now }, Runs: func() executor.Runs { return n.runs }, Commands: func() bool { return n.commands },
	}
	n.Attach(n)
	n.Renew(n.now)
	return n
}

func (n *node) record(task string) {
	n.state = state.Ended(n.state, "n1", policy.Action{Resource: "db", HistoryID: "db", Task: task}, true, n.now.UnixMilli())
	n.now = n.now.Add(time.Second)
}

func (n *node) setMeta(name, value string) {
	n.state.Config.Policy.Resources[0].Meta = []policy.NVSet{{ID: "meta", Pairs: []policy.Pair{{Name: name, Value: value}}}}
}

func (n *node) tick(t *testing.T) {
	t.Helper()
	if err := n.Tick(n.state, n.now); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyAnIdleNodeIsSpared(t *testing.T) {
	for name, c := range map[string]struct {
		change       func(*node)
		stopped, fed bool
	}{
		"idle":                  {change: func(*node) {}, stopped: true},
		"unprotected resource":  {change: func(n *node) { n.setMeta("requires", "nothing"); n.runs["db"] = executor.Run{} }, stopped: true},
		"nowayout":              {change: func(n *node) { n.nowayout = errors.ErrUnsupported }, fed: true},
		"watchdog block":        {change: func(n *node) { n.state.Config.Cluster.WatchdogMS = 10_000 }, fed: true},
		"protected resource":    {change: func(n *node) { n.runs["db"] = executor.Run{} }},
		"removed resource":      {change: func(n *node) { n.runs["old"] = executor.Run{} }},
		"job or lock":           {change: func(n *node) { n.commands = true }},
		"start in progress":     {change: func(n *node) { n.Hold(n.state) }},
		"not yet probed":        {change: func(n *node) { n.state.Nodes["n1"].History = nil }},
		"known only to the log": {change: func(n *node) { n.record(policy.TaskStart) }},
		"not yet joined":        {change: func(n *node) { n.Incarnation++ }},
		"older log format":      {change: func(n *node) { n.state.Nodes["n1"].Watchdog.Lease = false }},
		"maintenance":           {change: func(n *node) { n.state.Settings.Cluster.Maintenance = true }},
		"unmanaged resource":    {change: func(n *node) { n.state.Unwatched = map[string]bool{"db": true} }},
		"live migration":        {change: func(n *node) { n.setMeta("allow-migrate", "true") }},
	} {
		n := newNode()
		c.change(n)
		if n.tick(t); n.stopped != c.stopped || n.fed != c.fed {
			t.Errorf("%s: suspended=%t fed=%t, want %t and %t", name, n.stopped, n.fed, c.stopped, c.fed)
		}
	}
}

func TestAStartNeedsALeaseAfterArming(t *testing.T) {
	n := newNode()
	n.tick(t)
	if n.pause = time.Minute; n.Hold(n.state) {
		t.Error("admitted with a lease from before the pause")
	}
	n.tick(t)
	if n.pause = 0; n.Hold(n.state) || !n.stopped {
		t.Error("admitted or armed without a lease")
	}
	if n.Renew(n.now); !n.Hold(n.state) || n.stopped {
		t.Error("not admitted or not armed with a new lease")
	}
}

func TestAResourceMustNotOutliveItsLease(t *testing.T) {
	n := newNode()
	n.runs["db"] = executor.Run{}
	if _, lost := n.Lost(n.state); lost {
		t.Error("a new lease is lost")
	}
	n.now = n.now.Add(6 * time.Second)
	if stop, _ := n.Lost(n.state); !stop["db"] || n.Overrun(n.state) {
		t.Error("db should be stopped without a reset")
	}
	if n.state.Nodes["n1"].Watchdog.Expired = true; !n.Overrun(n.state) {
		t.Error("no reset, although db has been recovered elsewhere")
	}
}
