package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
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

func TestADocumentIsNotRemovedByLeavingItOut(t *testing.T) {
	for _, x := range []struct {
		query, agent string
		status       int
	}{
		{"", "curl/8", http.StatusPreconditionFailed},
		{"?prune=1", "curl/8", http.StatusOK},
		{"?force=1", "curl/8", http.StatusOK},
		{"", "Go-http-client/1.1", http.StatusOK}, // the first release's crm
	} {
		f := newFakeDaemon(t, "n1", "n2")
		c, both := serve(t, f), document(alone)
		both.Documents = append(both.Documents, state.Document{Name: "more.hcl", Text: "# more\n"})
		if _, err := c.Commit(t.Context(), both); err != nil {
			t.Fatal(err)
		}
		body, _ := json.Marshal(Candidate{Base: 1, Documents: both.Documents[:1]})
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://crm/v1/config"+x.query, bytes.NewReader(body))
		req.Header.Set("User-Agent", x.agent)
		resp, err := c.http.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if kept := len(f.State().Config.Documents) == 2; resp.StatusCode != x.status || kept == (x.status == http.StatusOK) {
			t.Errorf("%+v: %s, kept: %v", x, resp.Status, kept)
		}
	}
}
