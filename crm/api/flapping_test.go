package api

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestFlappingIsToldUntilACleanup(t *testing.T) {
	f, c := withWeb(t, "", "")
	f.mu.Lock()
	n := *f.state.Nodes["n2"]
	n.Flaps = map[string]state.Flap{"web": {Losses: 3, Since: time.Now().UnixMilli(), Last: time.Now().UnixMilli(), Reason: "no carrier"}}
	f.state.Nodes["n2"] = &n
	f.mu.Unlock()
	warns := func() bool {
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(strings.Join(st.Reasons, "\n"), "web is flapping on n2")
	}
	if !warns() {
		t.Error("the status does not warn")
	}
	_, err := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: "n2"}, true)
	if err == nil || !strings.Contains(err.Error(), "crm resource cleanup web") || strings.Contains(err.Error(), "flaps-on") {
		t.Errorf("a move there: %v", err)
	}
	if change, err := c.Resource(t.Context(), "web", "cleanup", ResourceRequest{}, false); err != nil || !change.Changed || warns() {
		t.Errorf("a cleanup: %+v, %v", change, err)
	}
}
