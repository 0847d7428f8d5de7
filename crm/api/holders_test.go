package api

import (
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestALinkDoesNotBeginWithAnAddressOnALostNode(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c, s := serve(t, f), NewServer(f, hclog.NewNullLogger())
	must(c.Commit(t.Context(), document(apart+`resource "vip" "front" {
  ip      = "192.0.2.100/24"
  prefers = { n2 = 1000 }
}`)))
	origins := []string{"https://192.0.2.100:7413", "https://192.0.2.1:7413"}
	if got := s.ops.StoppedLast(origins); got[0] != origins[0] {
		t.Errorf("while n2 is up: %v", got)
	}
	f.quorum = false
	if got := s.ops.StoppedLast(origins); got[0] != origins[1] {
		t.Errorf("without quorum: %v", got)
	}
	f.quorum, f.frozen = true, true
	f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: f.State().Nodes["n2"].Boot, Seen: f.State().Index}})
	if got := s.ops.StoppedLast(origins); got[0] != origins[1] {
		t.Errorf("after the loss of n2: %v", got)
	}
}
