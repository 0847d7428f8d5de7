package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestAMistypedRequestChangesNothing(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(alone)); err != nil {
		t.Fatal(err)
	}
	before := f.State()
	for _, x := range []struct {
		path, says string
		body       any
	}{
		{"resources/web/stop?dry_run=1", `"dry_run"`, nil},
		{"resources/web/stop?dry-run", "needs a value", nil},
		{"resources/web/ban?node=n1", "JSON body", nil},
		{"cluster/leave?dry-run=1", "has no dry run", nil},
		{"config?dry-run=1", "/v1/plan", Candidate{Base: 1, Documents: document(stack).Documents}},
		{"config", `no "documents"`, map[string]int{"base": 1}},
	} {
		_, err := call[Change](t.Context(), c, http.MethodPost, x.path, x.body)
		if err == nil || !strings.Contains(err.Error(), x.says) || f.State().Index != before.Index {
			t.Errorf("%s: %v", x.path, err)
		}
	}
}
