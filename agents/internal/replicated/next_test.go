package replicated

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// model is a primary with replicas, as far as commits are concerned: each is a number.
type model struct {
	record    Record
	mode      string
	waits     bool
	end       int // the last commit in the primary's log
	confirmed int // the last one that a client was told of
	replicas  map[string]*follower
	doing     Step // found, and not done yet
	stuck     time.Duration
	starts    int
}

type follower struct {
	run       string // "" while it is down
	connected bool
	received  int
	applied   int
}

func newModel(mode string) *model {
	return &model{mode: mode, waits: true, record: Record{Primary: "n1", System: "s"}, replicas: map[string]*follower{"n2": {}, "n3": {}}}
}

func (m *model) runs() (all []string) {
	for _, n := range []string{"n2", "n3"} {
		if r := m.replicas[n].run; r != "" {
			all = append(all, r)
		}
	}
	return all
}

func (m *model) ready() bool {
	return slices.ContainsFunc([]string{"n2", "n3"}, func(n string) bool { return m.replicas[n].connected && m.replicas[n].received == m.end })
}

// look is what the primary finds to be done.
func (m *model) look() {
	v := Scene{Me: "n1", System: "s", Record: m.record, Runs: m.runs(), Waits: m.waits, Ready: m.ready(), Stuck: m.stuck, SyncTimeout: time.Second, Mode: m.mode}
	if v.Asks() {
		for _, f := range m.replicas {
			v.Caught = v.Caught || f.run != "" && slices.Contains(m.record.With, f.run) && f.received >= m.end
		}
	}
	m.doing = Next(v)
}

// act does it.
func (m *model) act() {
	if m.doing.Write != nil {
		m.record = *m.doing.Write
	}
	if m.doing.Wait != nil {
		m.waits = *m.doing.Wait
	}
	m.doing = Step{}
	m.confirm()
}

// confirm tells clients of their commits.
func (m *model) confirm() {
	if !m.waits {
		m.confirmed = m.end
	}
	for _, f := range m.replicas {
		if f.connected {
			m.confirmed = max(m.confirmed, f.received)
		}
	}
}

// settle lets the primary and the replicas that run go on for a while.
func (m *model) settle() {
	for range 10 {
		m.look()
		m.act()
		for _, f := range m.replicas {
			if f.connected = f.run != "" && slices.Contains(m.record.With, f.run); f.connected {
				f.received = m.end
			}
		}
		m.confirm()
	}
}

func (m *model) start(f *follower, node string) {
	m.starts++
	*f = follower{run: fmt.Sprint(node, "/", m.starts), received: f.applied, applied: f.applied} // what was not applied is lost
}

// Where the record lets another node take over, the replicas that it names have, between them, all
// that clients were told. Whatever happens between a look and what follows from it.
func TestWhatIsConfirmedIsKept(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(rapid.SampledFrom([]string{Sync, Strict}).Draw(t, "mode"))
		name := rapid.SampledFrom([]string{"n2", "n3"})
		t.Repeat(map[string]func(*rapid.T){
			"look":   func(*rapid.T) { m.look() },
			"settle": func(*rapid.T) { m.stuck = 0; m.settle() },
			"act":    func(*rapid.T) { m.act() },
			"commit": func(*rapid.T) { m.end++; m.confirm() },
			"receive": func(t *rapid.T) {
				if f := m.replicas[name.Draw(t, "replica")]; f.connected && f.received < m.end {
					f.received++
					m.confirm()
				}
			},
			"apply": func(t *rapid.T) { f := m.replicas[name.Draw(t, "replica")]; f.applied = f.received },
			"connect": func(t *rapid.T) {
				f := m.replicas[name.Draw(t, "replica")]
				f.connected = f.run != "" && slices.Contains(m.record.With, f.run)
			},
			"disconnect": func(t *rapid.T) { m.replicas[name.Draw(t, "replica")].connected = false },
			"restart":    func(t *rapid.T) { n := name.Draw(t, "replica"); m.start(m.replicas[n], n) },
			"end": func(t *rapid.T) {
				f := m.replicas[name.Draw(t, "replica")]
				f.run, f.connected = "", false
			},
			"stuck": func(t *rapid.T) { m.stuck = time.Duration(rapid.IntRange(0, 2).Draw(t, "seconds")) * time.Second },
			"": func(t *rapid.T) {
				if !m.record.Whole || slices.ContainsFunc(m.record.With, func(r string) bool { return !slices.Contains(m.runs(), r) }) {
					return // nobody else may become primary
				}
				most := 0
				for _, f := range m.replicas {
					if slices.Contains(m.record.With, f.run) {
						most = max(most, f.received)
					}
				}
				if most < m.confirmed {
					t.Fatalf("the next primary may have %d of %d commits that clients were told of: %+v", most, m.confirmed, m.record)
				}
			},
		})
	})
}

// With replicas, one of them soon may take over; without any, "sync" goes on alone and "strict" waits.
func TestItSettles(t *testing.T) {
	for _, mode := range []string{Sync, Strict} {
		m := newModel(mode)
		m.end = 9
		m.start(m.replicas["n3"], "n3")
		m.settle()
		if !m.record.Whole || !m.waits || !slices.Equal(m.record.With, []string{"n3/1"}) {
			t.Errorf("%s: with n3 the record is %+v, and commits wait: %t", mode, m.record, m.waits)
		}
		*m.replicas["n3"] = follower{applied: 9}
		m.end, m.stuck = 10, 0 // n3 has ended, and nobody else is there to wait for
		m.settle()
		if m.waits != (mode == Strict) || m.record.Whole && mode == Sync {
			t.Errorf("%s: alone the record is %+v, and commits wait: %t", mode, m.record, m.waits)
		}
		m.start(m.replicas["n3"], "n3")
		m.stuck = 0
		m.settle()
		if !m.record.Whole || !m.waits || !slices.Equal(m.record.With, []string{"n3/2"}) {
			t.Errorf("%s: with n3 again the record is %+v, and commits wait: %t", mode, m.record, m.waits)
		}
	}
}
