package restore

import (
	"context"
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
