package api

import (
	"slices"
	"strings"
	"testing"
)

// However the cluster is kept from a service, the plan of a change and the status say what is owed.
func TestAChangeThatWaitsIsTold(t *testing.T) {
	const want = "when management of all resources resumes, the cluster restarts web, db on n1"
	for how, hold := range map[string]func(*Client) (*Change, error){
		"cluster": func(c *Client) (*Change, error) { return c.Maintenance(t.Context(), MaintenanceRequest{}, false) },
		"node": func(c *Client) (*Change, error) {
			return c.Node(t.Context(), "n1", "maintenance", NodeRequest{}, false)
		},
		"resource": func(c *Client) (*Change, error) {
			return c.Resource(t.Context(), "db", "maintenance", ResourceRequest{}, false)
		},
		"unmanaged": func(c *Client) (*Change, error) {
			return c.Resource(t.Context(), "db", "unmanage", ResourceRequest{}, false)
		},
	} {
		f, c := withLab(t, "n1")
		if _, err := hold(c); err != nil {
			t.Fatal(err)
		}
		waits := func(text string) []string {
			next := document(text)
			next.Base = f.State().Config.Version
			plan, err := c.Plan(t.Context(), next)
			if err == nil {
				_, err = c.Commit(t.Context(), next)
			}
			if err != nil {
				t.Fatal(err)
			}
			return plan.Deferred
		}
		text := ""
		for _, command := range []string{"/bin/a", "/bin/b"} { // the second restart is owed already
			text = strings.Replace(lab, "/bin/true\"\n  meta", command+"\"\n  meta", 1)
			if got := waits(text); !slices.Equal(got, []string{"Waits: " + want}) {
				t.Errorf("%s, %s: the plan says %q", how, command, got)
			}
		}
		if got := waits(text + `defaults "op" { record-pending = true }`); got != nil {
			t.Errorf("%s: the plan of another change says %q", how, got)
		}
		if st, err := c.Status(t.Context()); err != nil || !slices.Contains(st.Warnings, want) {
			t.Errorf("%s: the status says %q, %v", how, st.Warnings, err)
		}
	}
}
