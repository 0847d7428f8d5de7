package restore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// machine plays a node with one volume. 'make vm AREA=drbd' runs the common cases on real DRBD.
type machine struct {
	agents.Agent
	*testing.T
	name, dir, held, role, bitmap string
	peer                          *machine
	guard                         *Guard
	off, inconsistent, leftAlone  bool
	config, generation            string
	verifying, differs, crashed   bool // crashed: as the primary
	dumpErr, markErr              error
}

func pair(t *testing.T) (primary, secondary *machine) {
	primary, secondary = &machine{name: "n1"}, &machine{name: "n2"}
	primary.peer, secondary.peer = secondary, primary
	for _, m := range []*machine{primary, secondary} {
		m.T, m.dir, m.bitmap = t, t.TempDir(), "0000"
		m.put("disk", "")
		m.boot()
	}
	primary.role, secondary.role = "Primary", "Secondary"
	primary.write("first")
	return primary, secondary
}

func (m *machine) Volumes() []string                             { return []string{"v"} }
func (m *machine) LeftAlone(string) bool                         { return m.leftAlone }
func (m *machine) Running(context.Context, string) bool          { return m.role != "" }
func (m *machine) Waiting(_, _ string) bool                      { return m.peer.role == "Secondary" }
func (m *machine) Hold(_ context.Context, _ string, peer string) { m.held = peer }
func (m *machine) Log(_, text string)                            { m.T.Log(text) }

func (m *machine) Peers(context.Context, map[string]uint64) (map[string]Record, error) {
	if m.peer.off {
		return nil, nil
	}
	return map[string]Record{m.peer.name: m.peer.guard.Record()}, nil
}

func (m *machine) Drbdadm(_ context.Context, command, _ string) (string, error) {
	if command == "dump" && m.dumpErr != nil {
		return "", m.dumpErr
	}
	if command == markInconsistent && m.markErr != nil {
		return "", m.markErr
	}
	m.inconsistent = m.inconsistent || command == "invalidate" || command == markInconsistent
	m.verifying = m.verifying || command == "-- --start=0 verify"
	if command == "connect" && m.differs && m.peer.role == "Primary" {
		m.put("disk", m.peer.get("disk"))
		m.differs = false
	}
	return map[string]string{
		"get-gi": fmt.Sprintf("A1%s:%s:B0:C0:%d:1:%d:0:0:0:0\n", m.generation, m.bitmap, map[bool]int{false: 1}[m.inconsistent], map[bool]int{true: 1}[m.crashed]),
		"role":   m.role, "dump": m.config, "sh-ll-dev": filepath.Join(m.dir, "disk"),
	}[command], nil
}

func (m *machine) Run(_ context.Context, req agents.Request) agents.Result {
	m.role = map[agents.Action]string{agents.Start: "Secondary"}[req.Action]
	return agents.Result{Status: agents.Done}
}

func (m *machine) put(name, text string) {
	if err := os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600); err != nil {
		m.Fatal(err)
	}
}

func (m *machine) get(name string) string {
	text, _ := os.ReadFile(filepath.Join(m.dir, name))
	return string(text)
}

func (m *machine) boot() {
	m.off, m.role, m.guard = false, "", New(m.name, filepath.Join(m.dir, "record"), m)
}

func (m *machine) rounds(written bool) {
	for _, n := range []*machine{m, m.peer, m, m.peer} {
		if !n.off {
			if _, err := n.guard.Round(m.Context(), written); err != nil {
				m.Fatal(err)
			}
		}
	}
}

func (m *machine) write(text string) {
	m.put("disk", text)
	m.peer.put("disk", text)
	m.rounds(true)
}

func (m *machine) snapshot() (revert func()) {
	record := m.get("record")
	return func() { m.put("record", record); m.boot() }
}

func (m *machine) try(action agents.Action) bool {
	return m.guard.Around(m).Run(m.Context(), agents.Request{Action: action, Params: map[string]string{"drbd_resource": "v"}}).Code == agents.OK
}

// ends lets both nodes act, and checks which disks were invalidated and whether the volume then starts on both.
func (m *machine) ends(invalid, peerInvalid, starts bool) {
	m.Helper()
	started := false
	for range 3 {
		started = (m.role != "" || m.try(agents.Start)) && (m.peer.role != "" || m.peer.try(agents.Start))
		m.rounds(false)
	}
	if m.inconsistent != invalid || m.peer.inconsistent != peerInvalid || started != starts || (m.held+m.peer.held == "") != starts {
		m.Fatalf("invalidated: %v and %v; started: %v; held: %q and %q", m.inconsistent, m.peer.inconsistent, started, m.held, m.peer.held)
	}
}

func TestRestoredDisks(t *testing.T) {
	reverted := func(m *machine) {
		revert := m.snapshot()
		m.write("second")
		revert()
	}
	for name, story := range map[string]func(primary, secondary *machine){
		"a power cut and a clean stop copy nothing": func(p, s *machine) {
			s.boot()
			s.ends(false, false, true)
			s.try(agents.Stop)
			p.rounds(true)
			s.ends(false, false, true)
		},
		"a reverted secondary is copied": func(_, s *machine) {
			reverted(s)
			s.ends(true, false, true)
		},
		"a reverted primary that starts first does not overwrite its peer": func(p, s *machine) {
			reverted(p)
			s.off = true
			p.try(agents.Start)
			for range 5 {
				p.rounds(true)
			}
			if s.boot(); s.try(agents.Start) {
				s.Fatal("the peer has started before the restored disk was invalidated")
			}
			p.ends(true, false, true)
		},
		"a reverted disk with writes of its own waits for an operator": func(p, s *machine) {
			reverted(p)
			s.boot()
			p.bitmap = "00D0"
			p.ends(false, false, false)
			s.inconsistent = true
			p.ends(false, true, true)
		},
		"nothing is invalidated during maintenance": func(_, s *machine) {
			reverted(s)
			s.leftAlone = true
			s.ends(false, false, false)
			s.leftAlone = false
			s.ends(true, false, true)
		},
		"a disk that was changed while it was stopped is copied": func(p, s *machine) {
			p.try(agents.Stop)
			s.try(agents.Stop)
			s.put("disk", "old")
			s.ends(true, false, true)
		},
		"two changed disks wait for an operator": func(p, s *machine) {
			for _, m := range []*machine{p, s} {
				m.try(agents.Stop)
				m.put("disk", "old")
			}
			s.ends(false, false, false)
			s.inconsistent = true
			s.ends(true, false, true)
		},
		"a volume that an operator has used is not compared": func(_, s *machine) {
			s.try(agents.Stop)
			s.role = "Secondary"
			s.write("second")
			s.role = ""
			s.ends(false, false, true)
		},
	} {
		t.Run(name, func(t *testing.T) { story(pair(t)) })
	}
}
