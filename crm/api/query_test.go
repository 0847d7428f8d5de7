package api

import (
	"context"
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
		{"cluster/leave?dry-run=1", "does not support dry runs", nil},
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
		who, query string
		status     int
		named      bool
	}{
		{"conny", "", http.StatusPreconditionFailed, true},
		{"conny", "?prune=1", http.StatusOK, false},
		{"conny", "?force=1", http.StatusOK, false},
		{"root", "", http.StatusOK, true}, // as in the first release
	} {
		f, s := withACLs(t, withRoles)
		both := append(document(withRoles).Documents, state.Document{Name: "more.hcl", Text: "# more\n"})
		body, _ := json.Marshal(Candidate{Base: 1, Documents: both})
		ask(asRoot(t), s, "POST /v1/config", string(body))
		body, _ = json.Marshal(Candidate{Base: 2, Documents: both[:1]})
		ctx := as(t, x.who)
		if x.who == "root" {
			ctx = context.WithValue(t.Context(), peerKey{}, peer{kind: RootCaller, person: func() Person { return Person{Name: "root@n1", Roles: []string{"all"}} }})
		}
		w := ask(ctx, s, "POST /v1/config"+x.query, string(body))
		kept := len(f.State().Config.Documents) == 2
		if w.Code != x.status || kept == (x.status == http.StatusOK) || strings.Contains(w.Body.String(), "more.hcl") != x.named {
			t.Errorf("%+v: %d %s, kept: %v", x, w.Code, w.Body, kept)
		}
	}
}

func TestADocumentIsNotEmptiedUnasked(t *testing.T) {
	_, s := withACLs(t, withRoles)
	for _, text := range []string{"", "# made from a template\n"} {
		expectAnswer(as(t, "alma"), t, s, "POST /v1/config", candidate(1, text), http.StatusPreconditionFailed, "the request empties")
	}
	less := strings.Replace(withRoles, `resource "process" "till" { command = "/bin/true" }`, "", 1)
	expectAnswer(as(t, "alma"), t, s, "POST /v1/config", candidate(1, less), http.StatusOK, "removed from the configuration: till")
}
