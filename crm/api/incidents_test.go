package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

const fourMembers = `
fence "fence_test" "power" { targets = [n1, n2, n3] }
node "n1" {}
node "n2" {}
node "n3" {}
defaults "resource" { resource-stickiness = 100 }
group "service" {
  prefers = { n2 = 10 }
  resource "process" "first" { command = "/bin/first" }
  resource "process" "second" {
    command = "/bin/second"
    op "monitor" { interval = "10s" }
    check "tcp" { port = 80 }
  }
  resource "process" "third" { command = "/bin/third" }
  resource "process" "fourth" { command = "/bin/fourth" }
}
`

// monitorsFail has each recurring monitor and check of a resource on a node report a result.
func (f *fakeDaemon) monitorsFail(t *testing.T, node, name string, rc int64) {
	t.Helper()
	f.frozen = true
	for id, r := range f.State().Nodes[node].History[name].Records {
		if r.RC = rc; r.IntervalMS > 0 && !state.IsLastFailure(id) {
			f.must(t, state.Command{Result: &state.Result{Node: node, Incarnation: 1, Resource: name, Record: r}})
		}
	}
}

func TestOneIncidentIsOneLine(t *testing.T) {
	for name, x := range map[string]struct {
		happens  func(*testing.T, *fakeDaemon)
		line     string
		findings int // with the records of failed operations and of the fencing, which programs look for
	}{
		"monitor and check find a crash": {func(t *testing.T, f *fakeDaemon) { f.monitorsFail(t, "n2", "second", 7) }, "second is down after a failure", 2},
		"monitor and check fail":         {func(t *testing.T, f *fakeDaemon) { f.monitorsFail(t, "n2", "second", 1) }, "second is down after a failure", 2},
		"a member starts nowhere": {func(t *testing.T, f *fakeDaemon) {
			f.broken["second"] = true
			f.must(t, state.Command{Restart: &state.Restart{Resource: "second"}})
		}, "start second is blocked (and with it third, fourth): the start of second failed on n1", 4},
		"a node is lost": {func(t *testing.T, f *fakeDaemon) {
			f.frozen = true
			f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: 2}})
			f.must(t, state.Command{FenceBegin: &state.FenceBegin{Target: "n2", Boot: 2, Action: "reboot", Executor: "n1", Attempt: 1}})
		}, "node n2 is unclean: no other node receives its heartbeats; it is being fenced", 3},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeDaemon(t, "n1", "n2", "n3")
			c := serve(t, f)
			if _, err := c.Commit(t.Context(), document(fourMembers)); err != nil {
				t.Fatal(err)
			}
			x.happens(t, f)
			st, err := c.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			untested := lists.Filter(st.Findings, func(f Finding) bool { return f.Code == "fencing-untested" })
			lines := lists.Filter(st.Reasons, func(line string) bool { return line != untested[0].Text })
			if len(lines) != 1 || !strings.HasPrefix(lines[0], x.line) || len(lines[0]) > 160 || len(st.Findings)-1 > x.findings {
				t.Errorf("%q\n%+v", lines, st.Findings)
			}
		})
	}
}
