package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// apart are two services that have nothing to do with each other.
const apart = `
options {
  fencing-enabled = false
}
defaults "resource" { resource-stickiness = 100 }
resource "process" "web" { command = "/bin/true" }
resource "process" "db" { command = "/bin/true" }
`

// Before a maintenance ends, the cluster finds resources that were moved by hand and leaves
// them there.
func TestWhatWasMovedByHandStays(t *testing.T) {
	yes := "true"
	type ending func(*Client, bool) (*Change, error)
	for name, c := range map[string]struct {
		begin state.Command
		end   ending
	}{
		"cluster": {state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}}, func(c *Client, dry bool) (*Change, error) {
			return c.Maintenance(t.Context(), MaintenanceRequest{Off: true}, dry)
		}},
		"node": {state.Command{SetNode: &state.SetNode{Node: "n1", Maintenance: new(true)}}, func(c *Client, dry bool) (*Change, error) {
			return c.Node(t.Context(), "n1", "ready", NodeRequest{}, dry)
		}},
		"resource": {state.Command{SetResource: &state.SetResource{Resource: "web", Maintenance: &yes}}, func(c *Client, dry bool) (*Change, error) {
			return c.Resource(t.Context(), "web", "maintenance", ResourceRequest{Off: true}, dry)
		}},
		"unmanaged": {state.Command{SetResource: &state.SetResource{Resource: "web", Managed: new("false")}}, func(c *Client, dry bool) (*Change, error) {
			return c.Resource(t.Context(), "web", "manage", ResourceRequest{}, dry)
		}},
		"text": {state.Command{}, func(c *Client, dry bool) (*Change, error) {
			base, err := c.Config(t.Context())
			if err != nil {
				return nil, err
			}
			cand := document(apart)
			cand.Base = base.Version
			if dry {
				plan, err := c.Plan(t.Context(), cand)
				return &Change{Plan: plan}, err
			}
			return c.Commit(t.Context(), cand)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeDaemon(t, "n1", "n2")
			client := serve(t, f)
			if _, err := client.Commit(t.Context(), document(apart+`location "w" {
  resource = web
  node     = n1
  score    = 10
}`)); err != nil {
				t.Fatal(err)
			}
			if name == "text" {
				cand := document(strings.Replace(apart, "= false\n", "= false\nmaintenance-mode = true\n", 1))
				cand.Base = f.State().Config.Version
				if _, err := client.Commit(t.Context(), cand); err != nil {
					t.Fatal(err)
				}
			} else {
				f.must(t, c.begin)
			}
			f.byHand = map[string]bool{"n1 web": false, "n2 web": true}
			before := f.State()
			dry, err := c.end(client, true)
			if err != nil || len(dry.Plan.Moves) != 0 {
				t.Fatalf("the plan moves %v, %v", dry, err)
			}
			if probed, whole := f.State() != before, name == "cluster" || name == "text"; probed != whole {
				t.Errorf("the preview has probed: %v; the whole cluster is in maintenance: %v", probed, whole)
			}
			if _, err := c.end(client, false); err != nil {
				t.Fatal(err)
			}
			d, err := f.Decision(time.Now())
			if err != nil {
				t.Fatal(err)
			}
			if got := lookup.ActiveNodes(f.State(), d.Plan.Current, "web"); len(got) != 1 || got[0] != "n2" {
				t.Errorf("web runs on %v", got)
			}
		})
	}
}

// A node that does not answer holds nobody up for long, and is named.
func TestSilentNodesAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeDaemon(t, "n1", "n2")
		s := NewServer(f, hclog.NewNullLogger())
		r := &ops.Request{Service: s.ops, Ctx: t.Context()}
		must(r.Commit(document(apart), false))
		f.must(t, state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
		f.frozen = true
		begun := time.Now()
		notes := must(r.Maintenance(MaintenanceRequest{Off: true})).Notes
		if len(notes) != 2 || !strings.Contains(notes[1], "node n2 did not report within 10s whether it runs db, web") {
			t.Errorf("%q", notes)
		}
		if took := time.Since(begun); took != 10*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}
