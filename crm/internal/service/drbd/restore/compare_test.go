package restore

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
)

func (m *machine) Sync(context.Context, string) drbd.Sync {
	return drbd.Sync{Idle: m.role != "" && m.peer.role != "" && !m.verifying && !m.peer.verifying, Differs: m.differs, Primary: m.role == "Primary"}
}

// crash restarts the node with a disk that contains the text.
func (m *machine) crash(text string) {
	m.put("disk", text)
	m.crashed = m.role == "Primary"
	m.boot()
	m.try(agents.Start)
}

// compares lets both nodes act, and lets DRBD finish each verification.
func (m *machine) compares(times int) {
	for range times {
		for _, n := range []*machine{m, m.peer} {
			if n.verifying {
				n.verifying, n.differs = false, n.get("disk") != n.peer.get("disk")
			}
			if err := n.guard.Compare(m.Context()); err != nil {
				m.Fatal(err)
			}
		}
		m.rounds(false)
	}
}

func (m *machine) has(text string, unverified, held bool) {
	m.Helper()
	if c := m.guard.Record().Copies["v"]; m.get("disk") != text || c.Unverified != unverified || (m.held != "") != held {
		m.Fatalf("%s has %q; %+v; held: %q", m.name, m.get("disk"), c, m.held)
	}
}

func TestComparisonAfterACrash(t *testing.T) {
	for name, story := range map[string]func(primary, secondary *machine){
		"a clean stop needs none": func(_, s *machine) {
			s.try(agents.Stop)
			s.try(agents.Start)
			s.has("first", false, false)
		},
		"a resource file without verify-alg allows none": func(_, s *machine) {
			s.config = ""
			s.crash("first")
			s.has("first", false, false)
		},
		"a resource file that cannot be read excuses no disk": func(_, s *machine) {
			s.dumpErr = context.DeadlineExceeded
			s.crash("old")
			s.compares(3)
			s.has("first", false, false)
		},
		"an old secondary is repaired, although it stops in between": func(_, s *machine) {
			s.crash("old")
			s.try(agents.Stop)
			s.try(agents.Start)
			s.has("old", true, false)
			s.compares(3)
			s.has("first", false, false)
		},
		"an interrupted comparison proves nothing": func(_, s *machine) {
			s.crash("old")
			s.compares(1)
			s.verifying, s.generation = false, "2"
			s.compares(1)
			s.has("old", true, false)
		},
		"after a crash of both nodes, an old primary overwrites nothing": func(p, s *machine) {
			s.crash("first")
			p.crash("old")
			p.role = "Primary"
			s.compares(5)
			s.has("first", true, false)
			p.has("old", true, true)
		},
		"after a crash of both nodes, equal disks need no operator": func(p, s *machine) {
			s.crash("first")
			p.crash("first")
			p.role = "Primary"
			s.compares(5)
			s.has("first", false, false)
			p.has("first", false, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, s := pair(t)
			p.config, s.config = "verify-alg crc32c;", "verify-alg crc32c;"
			story(p, s)
		})
	}
}

func TestCrashedPrimaryYieldsToItsPeer(t *testing.T) {
	for name, c := range map[string]struct {
		before func(primary, secondary *machine)
		yields bool
	}{
		"the peer is waiting":         {func(_, _ *machine) {}, true},
		"the peer was promoted":       {func(_, s *machine) { s.role = "Primary" }, false},
		"the peer has crashed too":    {func(_, s *machine) { s.crash("first") }, false},
		"the peer is off":             {func(_, s *machine) { s.off = true }, false},
		"the node was a secondary":    {func(p, _ *machine) { p.role = "Secondary" }, false},
		"the node has written alone":  {func(p, _ *machine) { p.bitmap = "00A2" }, false},
		"replication is asynchronous": {func(p, _ *machine) { p.config += "protocol         A;" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p, s := pair(t)
			p.config, s.config = "verify-alg crc32c;", "verify-alg crc32c;"
			c.before(p, s)
			if p.crash("old"); p.inconsistent != c.yields || s.inconsistent || p.role == "" {
				t.Errorf("inconsistent: %v and %v; role: %q", p.inconsistent, s.inconsistent, p.role)
			}
		})
	}
}

func TestCrashedPrimaryDoesNotStartWithoutTheMark(t *testing.T) {
	p, s := pair(t)
	p.config, s.config = "verify-alg crc32c;", "verify-alg crc32c;"
	p.markErr = errors.New("device is busy")
	if p.crash("old"); p.role != "" {
		t.Errorf("the volume started as %s", p.role)
	}
}
