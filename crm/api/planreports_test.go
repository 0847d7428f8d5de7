package api

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// The address returns to n1 only when the script has passed there, which it cannot in standby.
func TestAPlanForeseesTheResultOfATrackedScript(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "chk", Value: "passes"}})
	if _, err := c.Commit(t.Context(), document(`
options { fencing-enabled = false }
resource "process" "chk" {
  command = "/bin/chk"
  clone {}
}
resource "process" "ip" {
  command = "/bin/ip"
  prefers = { n1 = 150, n2 = 100 }
}
location "tracked" {
  resource = ip
  rule {
    when  = node.attr.chk == "passes"
    score = 60
  }
}
`)); err != nil {
		t.Fatal(err)
	}
	dry, err := c.Node(t.Context(), "n1", "online", NodeRequest{}, true)
	if err != nil {
		t.Fatal(err)
	}
	if got := dry.Plan.LaterText(); got != "Then, once chk = passes on n1: ip: n2 -> n1" {
		t.Errorf("%q\n%s", got, dry.Plan.Text())
	}
}
