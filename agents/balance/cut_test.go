package balance

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

func TestClientsLeaveTheSorryServerWhenAServerReturns(t *testing.T) {
	s, problems := Parse(map[string]string{"address": "10.0.0.100", "listen": "tcp:80", "server": "a=10.0.1.11", "sorry": "10.0.1.20:80", "checks": "tcp"})
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	var c cutter
	var applied table.Table
	for i, step := range []struct{ good, cut bool }{{true, false}, {false, false}, {false, false}, {true, true}, {true, false}} {
		st := s.Decide(s.Members(nil), nil, map[string]Verdict{"a": {Good: step.good}})
		c.noteChange(applied, s.tableFor(st), st)
		applied = s.tableFor(st)
		if cuts := c.due(true); slices.Contains(cuts, table.Cut{Server: s.Sorry.addrPort()}) != step.cut {
			t.Errorf("step %d: %v", i, cuts)
		}
	}
}
