package api

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// A node is lost, and nobody can fence it. An operator who stops or removes its resource is
// told that it may run on there, and what to do; about others nothing is said.
func TestAStopOnALostNodeIsNotCertain(t *testing.T) {
	unfenced := strings.Replace(alone, "fence ", "options { fencing-enabled = false }\nfence ", 1)
	for _, x := range []struct {
		name string
		do   func(f *fakeDaemon, c *Client, lost, other string) (*Change, error)
		want Result
	}{
		{"stop", func(_ *fakeDaemon, c *Client, lost, _ string) (*Change, error) {
			return c.Resource(t.Context(), lost, "stop", ResourceRequest{}, false)
		}, HeldBack},
		{"stop of another one", func(_ *fakeDaemon, c *Client, _, other string) (*Change, error) {
			return c.Resource(t.Context(), other, "stop", ResourceRequest{}, false)
		}, Done},
		{"removal", func(f *fakeDaemon, c *Client, lost, _ string) (*Change, error) {
			next := document(strings.Replace(alone, lost+"\" {", "new\" {", 1))
			next.Base = f.State().Config.Version
			return c.Commit(t.Context(), next)
		}, HeldBack},
		{"stop after the node is off for certain", func(f *fakeDaemon, c *Client, lost, _ string) (*Change, error) {
			f.must(t, state.Command{By: "root@n1", FenceConfirm: &state.FenceConfirm{
				Target: "n2", Boot: 2, Receipt: fencing.Receipt{Target: "n2", Boot: 2},
			}})
			return c.Resource(t.Context(), lost, "stop", ResourceRequest{}, false)
		}, Done},
		{"stop without fencing", func(f *fakeDaemon, c *Client, lost, _ string) (*Change, error) {
			next := document(unfenced)
			next.Base = f.State().Config.Version
			if _, err := c.Commit(t.Context(), next); err != nil {
				return nil, err
			}
			return c.Resource(t.Context(), lost, "stop", ResourceRequest{}, false)
		}, HeldBack},
	} {
		f := newFakeDaemon(t, "n1", "n2")
		c := serve(t, f)
		if _, err := c.Commit(t.Context(), document(alone)); err != nil {
			t.Fatal(err)
		}
		lost, other := "web", "db"
		if h := f.State().Nodes["n2"].History["db"]; h != nil && h.Last != nil {
			lost, other = other, lost
		}
		f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: 2}})
		change, err := x.do(f, c, lost, other)
		if err != nil {
			t.Fatalf("%s: %v", x.name, err)
		}
		final, err := c.Wait(t.Context(), change, time.Minute, func(*Event) {})
		if err != nil || final.Result != x.want {
			t.Errorf("%s: %+v, %v; want %s", x.name, final, err, x.want)
			continue
		}
		if x.want == HeldBack && (len(final.Blocked) == 0 || !strings.Contains(final.Blocked[len(final.Blocked)-1].Reasons[0].Text, "crm node fence n2")) {
			t.Errorf("%s: nobody says what to do: %+v", x.name, final.Blocked)
		}
	}
}

// alone are two resources that have nothing to do with each other.
const alone = `
resource "process" "web" {
  command = "/bin/true"
}
resource "process" "db" {
  command = "/bin/true"
}
fence "fence_test" "power" { targets = [n1, n2] }
`
