package api

import (
	"strings"
	"testing"
)

func TestClearPointsToTheBanOfARelatedResource(t *testing.T) {
	_, c, _ := withBalancer(t, twoServers+"\nwith = [app]")
	if _, err := c.Resource(t.Context(), "lb", "ban", ResourceRequest{Node: "n2"}, false); err != nil {
		t.Fatal(err)
	}
	for node, want := range map[string]string{"": "lb has a manual rule: crm resource clear lb", "n1": ""} {
		change, err := c.Resource(t.Context(), "app", "clear", ResourceRequest{Node: node}, false)
		if err != nil || strings.Join(change.Notes, "") != want {
			t.Errorf("about %q: %+v, %v", node, change, err)
		}
	}
}
