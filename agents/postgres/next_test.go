package postgres

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// model is a primary with replicas, in which each process of the server may go by the old
// synchronous_standby_names for a while.
type model struct {
	now      time.Duration
	record   Record
	mode     string
	extra    int           // synchronous replicas beyond the first
	waits    string        // in the configuration
	old      string        // what some process may still go by
	changed  time.Duration // when
	view     view
	end      position
	acked    position // what clients were told
	replicas map[string]replica
}

func (m *model) at() time.Time { return time.Unix(0, 0).Add(m.now) }

// confirmed is how far commits count as done: by the most careless process.
func (m *model) confirmed() position {
	by := func(waits string) position {
		if waits == "" {
			return m.end
		}
		at := m.end
		for _, name := range nodeList(parseStandbyNames(standbyNames(waits))) {
			at = min(at, m.replicas[name].flushed) // 0 for nobody
		}
		return at
	}
	if m.now-m.changed < settled {
		return max(by(m.waits), by(m.old))
	}
	return by(m.waits)
}

func (m *model) step() step {
	v := scene{me: "n1", system: "s", timeline: 1, record: m.record, mode: m.mode, count: 1 + m.extra, waits: m.waits, end: m.end, maxLag: 4}
	for _, name := range []string{"n2", "n3", "n4"} {
		r := m.replicas[name]
		r.name = name
		v.replicas = append(v.replicas, r)
	}
	v.barrier = m.view.waiting(m.waits, v.healthy(m.waits), m.end, m.at())
	do := next(v)
	if do.write != nil {
		m.record = *do.write
	}
	if do.wait != nil && *do.wait != m.waits {
		m.old, m.waits, m.changed = m.waits, *do.wait, m.now
	}
	return do
}

// At every moment, each node that may become primary has all acknowledged commits.
func TestEveryCandidateHasAllCommits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{
			now: time.Hour, mode: rapid.SampledFrom([]string{Sync, Strict}).Draw(t, "mode"),
			waits: nobody, record: Record{Primary: "n1", System: "s", Timeline: 1}, replicas: map[string]replica{},
		}
		name := rapid.SampledFrom([]string{"n2", "n3", "n4"})
		act := map[string]func(*rapid.T){
			"commit":  func(*rapid.T) { m.end++ },
			"time":    func(t *rapid.T) { m.now += time.Duration(rapid.IntRange(1, 400).Draw(t, "ms")) * time.Millisecond },
			"count":   func(t *rapid.T) { m.extra = rapid.IntRange(0, 2).Draw(t, "extra") },
			"primary": func(*rapid.T) { m.step() },
			"receive": func(t *rapid.T) {
				n := name.Draw(t, "replica")
				r := m.replicas[n]
				if r.healthy {
					r.flushed = min(m.end, r.flushed+position(rapid.IntRange(1, 5).Draw(t, "records")))
					m.replicas[n] = r
				}
			},
			"health": func(t *rapid.T) {
				n := name.Draw(t, "replica")
				r := m.replicas[n]
				r.healthy = !r.healthy
				m.replicas[n] = r
			},
			"revert": func(t *rapid.T) { // the primary notices the lost connection, and the replica returns with older data
				n := name.Draw(t, "replica")
				m.replicas[n] = replica{flushed: m.replicas[n].flushed}
				m.step()
				m.replicas[n] = replica{healthy: true, flushed: m.replicas[n].flushed / 2}
			},
			"": func(t *rapid.T) {
				m.acked = max(m.acked, m.confirmed())
				for _, n := range m.record.May {
					if m.replicas[n].flushed < m.acked {
						t.Fatalf("%s may become primary with %d of %d commits that clients were told of", n, m.replicas[n].flushed, m.acked)
					}
				}
			},
		}
		t.Repeat(act)
	})
}

// With healthy replicas, one of them soon may; without any, "sync" goes on alone and "strict" waits.
func TestItSettles(t *testing.T) {
	for _, mode := range []string{Sync, Strict} {
		m := &model{now: time.Hour, mode: mode, waits: nobody, record: Record{Primary: "n1", System: "s", Timeline: 1}, end: 9, replicas: map[string]replica{"n3": {flushed: 9, healthy: true}}}
		settle := func() {
			for range 20 {
				m.step()
				m.now += 200 * time.Millisecond
			}
		}
		settle()
		if !slices.Equal(m.record.May, []string{"n3"}) || m.waits != "n3" {
			t.Errorf("%s: with n3, %v may, and commits wait for %q", mode, m.record.May, m.waits)
		}
		m.extra, m.replicas["n2"], m.replicas["n4"] = 1, m.replicas["n3"], m.replicas["n3"]
		if settle(); !slices.Equal(m.record.May, []string{"n2", "n3"}) || m.waits != "n2,n3" {
			t.Errorf("%s: with two synchronous replicas, %v may, and commits wait for %q", mode, m.record.May, m.waits)
		}
		m.replicas["n2"], m.replicas["n4"] = replica{}, replica{}
		settle()
		m.replicas["n3"] = replica{flushed: 9}
		settle()
		alone := map[string]string{Sync: "", Strict: "n3"}[mode]
		if len(m.record.May) != 0 || m.waits != alone {
			t.Errorf("%s: alone, %v may, and commits wait for %q, not %q", mode, m.record.May, m.waits, alone)
		}
		m.mode = Strict
		if settle(); m.waits == "" {
			t.Errorf("from %s to strict without a replica: commits do not wait", mode)
		}
	}
}

// Without synchronous commits, replicas with little lag may become primary.
func TestLag(t *testing.T) {
	m := &model{now: time.Hour, mode: Async, record: Record{Primary: "n1", System: "s", Timeline: 1}, end: 100, replicas: map[string]replica{"n2": {flushed: 99, healthy: true}, "n3": {flushed: 90, healthy: true}}}
	for _, c := range []struct {
		flushed position
		want    []string
	}{{99, []string{"n2"}}, {96, []string{"n2"}}, {95, nil}, {97, nil}, {98, []string{"n2"}}} {
		m.replicas["n2"] = replica{flushed: c.flushed, healthy: true}
		m.step()
		if !slices.Equal(m.record.May, c.want) {
			t.Errorf("at %d of 100, %v may, not %v", c.flushed, m.record.May, c.want)
		}
	}
}

func TestAnAsynchronousReplicaIsNoCandidateAfterAChangeToSync(t *testing.T) {
	m := &model{now: time.Hour, mode: Async, record: Record{Primary: "n1", System: "s", Timeline: 1}, end: 100, replicas: map[string]replica{"n2": {flushed: 99, healthy: true}}}
	m.step()
	m.record.Reached, m.mode = "", Sync
	for range 3 {
		if m.step(); len(m.record.May) > 0 {
			t.Fatalf("%v may take over without the last commit", m.record.May)
		}
	}
}
