package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// massLoss is a world whose fencings are recorded. Nodes are lost in the order of victims, which excludes the leader.
type massLoss struct {
	*world
	victims []string
	targets []string
	begun   []time.Time
}

func newMassLoss(t *testing.T, nodes int, interval string) *massLoss {
	var names []string
	for i := range nodes {
		names = append(names, fmt.Sprintf("n%02d", i+1))
	}
	c := cluster()
	c.Resources[0].Params[0].Pairs[0].Value = strings.Join(names, " ")
	c.Options = []policy.NVSet{{ID: "options", Pairs: []policy.Pair{{Name: "mass-fencing-interval", Value: interval}}}}
	c.Constraints = []policy.Constraint{{Location: &policy.Location{ID: "c-last", Resource: "c", Node: names[nodes-1], Score: "INFINITY"}}}
	m := &massLoss{world: newWorld(t, 1, c, names...)}
	m.run(20 * time.Second)
	m.victims = slices.DeleteFunc(names, func(name string) bool { return name == m.leader })
	slices.Reverse(m.victims)
	m.mutate = func(w *world, c *state.Command) {
		if f := c.FenceBegin; f != nil && f.Attempt == 1 {
			m.targets, m.begun = append(m.targets, f.Target), append(m.begun, w.now)
		}
	}
	return m
}

func (m *massLoss) cut(count int) {
	for _, name := range m.victims[:count] {
		m.cutHost(name, time.Hour)
	}
}

// peak returns the most fencings that began within 10 s.
func (m *massLoss) peak() (most int) {
	for last, at := range m.begun {
		first := slices.IndexFunc(m.begun, func(earlier time.Time) bool { return at.Sub(earlier) < 10*time.Second })
		most = max(most, last-first+1)
	}
	return most
}

func TestTheFencingRateAfterAMassLoss(t *testing.T) {
	newLeader := func(m *massLoss) {
		for old := m.leader; m.leader == old; m.elect() {
			m.step(m.hosts[old], Follow{})
			m.leader = ""
		}
	}
	for story, x := range map[string]struct {
		nodes, lost  int
		interval     string
		meanwhile    func(*massLoss) // 5 s after the fault
		peak, fenced int
	}{
		"a small cluster":         {nodes: 15, lost: 7, peak: 7, fenced: 7},
		"exactly a third":         {nodes: 18, lost: 6, peak: 6, fenced: 6},
		"over a third":            {nodes: 16, lost: 7, peak: 2, fenced: 7},
		"the limit is disabled":   {nodes: 16, lost: 7, interval: "0", peak: 7, fenced: 7},
		"the interval is longer":  {nodes: 16, lost: 7, interval: "30s", peak: 2, fenced: 4},
		"another node takes over": {nodes: 16, lost: 7, meanwhile: newLeader, peak: 2, fenced: 7},
		"all daemons restart": {nodes: 16, lost: 7, peak: 2, fenced: 7, meanwhile: func(m *massLoss) {
			for _, name := range append(m.victims[7:], m.leader) {
				m.restartDaemon(name)
			}
		}},
		"an operator does not wait": {nodes: 16, lost: 7, interval: "1h", peak: 3, fenced: 3, meanwhile: func(m *massLoss) {
			m.apply(state.Command{FenceBegin: &state.FenceBegin{Target: m.victims[1], Boot: 1, Action: policy.TaskOff, Requested: "operator"}})
		}},
		"mutant: a new leader forgets earlier fencings": {nodes: 16, lost: 7, peak: 4, fenced: 7, meanwhile: func(m *massLoss) {
			newLeader(m)
			clear(m.hosts[m.leader].control.fenceStarts)
		}},
	} {
		t.Run(story, func(t *testing.T) {
			m := newMassLoss(t, x.nodes, x.interval)
			m.cut(x.lost)
			if m.run(5 * time.Second); x.meanwhile != nil {
				x.meanwhile(m)
			}
			if m.run(40 * time.Second); m.peak() != x.peak || len(m.targets) != x.fenced {
				t.Errorf("fenced %v, up to %d within 10 s; want %d nodes, up to %d", m.targets, m.peak(), x.fenced, x.peak)
			}
		})
	}
}

// Only the first batch is fenced. It includes the node that runs c, although its name sorts last.
func TestMostNodesSurviveAShortMassLoss(t *testing.T) {
	m := newMassLoss(t, 16, "")
	busy := m.on("c")
	for i, name := range m.victims[:7] { // the world reorders detector reports that are less than 300 ms apart
		m.cutHost(name, 9*time.Second+time.Duration(i)*500*time.Millisecond)
	}
	if m.run(time.Minute); len(m.targets) != 2 || !slices.Contains(m.targets, busy) {
		t.Errorf("fenced %v, want %s and one more", m.targets, busy)
	}
	for _, name := range m.victims {
		if n := m.s.Nodes[name]; n.Phase != state.PhaseMember && !slices.Contains(m.targets, name) {
			t.Errorf("%s is %s", name, n.Phase)
		}
	}
	m.wantRunning("a", "b", "c", "d")
}

func TestNodesThatResetThemselvesAreNotQueued(t *testing.T) {
	m := newMassLoss(t, 16, "")
	for _, name := range m.victims {
		m.apply(state.Command{Watched: &state.Watched{Node: name, Boot: 1, Incarnation: 1, TimeoutMS: 10000, Count: 1}})
	}
	m.cut(7)
	if m.run(5 * time.Second); len(m.targets) != 7 {
		t.Errorf("fenced only %v", m.targets)
	}
}
