package api

import (
	"context"
	"strings"
	"testing"
)

// Ctrl-C during a change says that the change goes on, whichever call it meets.
func TestAnInterruptedChangeGoesOn(t *testing.T) {
	_, c := withLab(t, "n1")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, change := c.Resource(ctx, "web", "restart", ResourceRequest{}, false)
	_, wait := c.Wait(ctx, &Change{Index: 1}, 0, func(*Event) {})
	_, leave := c.Leave(ctx)
	for name, err := range map[string]error{"restart": change, "leave": leave, "wait": wait} {
		if err == nil || !strings.HasPrefix(err.Error(), "interrupted") || name != "wait" && !strings.Contains(err.Error(), "will continue") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := c.Status(ctx); err == nil || err.Error() != "interrupted" {
		t.Errorf("a question: %v", err)
	}
	if _, err := c.Resource(ctx, "web", "stop", ResourceRequest{}, true); err == nil || err.Error() != "interrupted" {
		t.Errorf("a dry run: %v", err)
	}
}
