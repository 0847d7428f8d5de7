package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

const database = `resource "process" "db" {
    command = "/bin/db"
    op "stop" { timeout = "100s" }
  }`

const stack = `
options { fencing-enabled = false }
group "service" {
  resource "process" "data" { command = "/bin/data" }
  ` + database + `
  resource "process" "web" { command = "/bin/web" }
}
`

func actionsOf(p *Plan) string {
	var out []string
	for _, a := range p.Actions {
		if a.Task != policy.TaskMonitor {
			out = append(out, a.Task+" "+a.Resource)
		}
	}
	return strings.Join(out, ", ")
}

// A plan shows what removed resources stop in which order, and all that follows.
func TestPlanOfARemoval(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(stack)); err != nil {
		t.Fatal(err)
	}
	without, another := strings.Replace(stack, database, "", 1), strings.Replace(stack, database, `resource "systemd" "db" {
    unit = "db.service"
    command = "x"
  }`, 1)
	for _, x := range []struct{ what, text, actions, moves string }{
		{"the group", "options { fencing-enabled = false }", "stop web, stop db, stop data", "data: stops (n1); db: stops (n1); web: stops (n1)"},
		{"one member", without, "stop web, stop db, start web", "db: stops (n1)"},
		{"one for another", another, "stop web, stop db, start db, start web", ""},
	} {
		p, err := c.Plan(t.Context(), document(x.text))
		if err != nil {
			t.Fatal(err)
		}
		var moves []string
		for _, m := range p.Moves {
			moves = append(moves, m.String())
		}
		if got := actionsOf(p); got != x.actions {
			t.Errorf("%s: want %s, got %s\n%s", x.what, x.actions, got, p.Text())
		}
		if got := strings.Join(moves, "; "); got != x.moves {
			t.Errorf("%s: want the moves %q, got %q", x.what, x.moves, got)
		}
		if len(p.Blocked) > 0 {
			t.Errorf("%s: blocked %+v", x.what, p.Blocked)
		}
	}
}

// While something removed still runs, the status says so, and in whose way it is.
func TestStatusOfARemoval(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(stack)); err != nil {
		t.Fatal(err)
	}
	f.frozen = true
	next := document(strings.Replace(stack, `"db"`, `"db2"`, 1))
	next.Base = 1
	if _, err := c.Commit(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(st.Removing) != 1 || st.Removing[0].String() != "db, until it has stopped on n1; the configuration of service takes effect afterwards" {
		t.Errorf("got %+v", st.Removing)
	}
	group := st.Resources[0]
	if len(group.Children) != 3 || !group.Children[1].Orphaned || group.Children[1].Disabled || len(st.Blocked) > 0 {
		t.Errorf("got %+v, blocked %+v", group, st.Blocked)
	}
	x, err := c.Explain(t.Context(), "db", "")
	if err != nil || !strings.Contains(x.Text(), "removed from the configuration") {
		t.Errorf("%v, %v", x, err)
	}
}

// What undoes a setting stops nothing: where that keeps a resource running against the
// configuration, the configuration is to be changed.
func TestUndoStopsNothing(t *testing.T) {
	c := serve(t, newFakeDaemon(t, "n1"))
	text := `
options { fencing-enabled = false }
resource "process" "web" {
  command = "/bin/web"
  meta { target-role = "Stopped" }
}
resource "ocf:heartbeat:Dummy" "db" {
  command = "/bin/db"
  promotable {}
}
`
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	undo := func(verb, name string) string {
		t.Helper()
		if _, err := c.Resource(t.Context(), name, verb, ResourceRequest{}, false); err != nil {
			t.Fatal(err)
		}
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range st.Manual {
			if m.Object == name {
				return m.Undo
			}
		}
		return ""
	}
	for _, x := range []struct{ verb, name, want string }{
		{"start", "web", "crm configure unset web.meta.target-role"},
		{"promote", "db", "crm resource start db"},
		{"demote", "db", "crm resource start db"},
		{"start", "db", ""},
		{"stop", "db", "crm resource start db"},
	} {
		if got := undo(x.verb, x.name); got != x.want {
			t.Errorf("%s %s: undo %q, want %q", x.verb, x.name, got, x.want)
		}
	}
	if _, err := c.Resource(t.Context(), "web", "promote", ResourceRequest{}, false); kindOf(err) != NotApplicable {
		t.Errorf("web is promoted: %v", err)
	}
}
