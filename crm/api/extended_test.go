package api

import "testing"

var _ ExtendedBackend = (*fakeDaemon)(nil)

func TestABackendWithOnlyTheReleasedMethodsIsServed(t *testing.T) {
	c := serve(t, struct{ Backend }{newFakeDaemon(t, "n1")})
	if _, err := c.Commit(t.Context(), document(lab)); err != nil {
		t.Fatal(err)
	}
	if events, err := c.History(t.Context(), HistoryQuery{}); err != nil || len(events) == 0 {
		t.Errorf("history: %v, %v", events, err)
	}
	if problems, err := c.AllAilments(t.Context()); err != nil || len(problems) != 0 {
		t.Errorf("problems: %v, %v", problems, err)
	}
}
