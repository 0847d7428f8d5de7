package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// sample is a request, with a word on what is special about its body.
type sample struct{ request, body, note string }

func candidate(base int64, text string) string {
	c := document(text)
	c.Base = base
	body, _ := json.Marshal(c)
	return string(body)
}

// samples are the requests of a route where the role depends on more than the route.
var samples = map[string][]sample{
	"GET /v1/state":          {{request: "GET /v1/state"}, {request: "GET /v1/state?as-allowed=1", note: "without parameters below `configure`"}},
	"GET /v1/history":        {{request: "GET /v1/history"}, {request: "GET /v1/history?versions=true"}},
	"GET /v1/agents/{agent}": {{request: "GET /v1/agents/vip"}, {request: "GET /v1/agents/lsb:%2Fpath"}},
	"POST /v1/plan": {
		{"POST /v1/plan", `{"unchanged": true, "if": ["node-fail=n2"]}`, "with `unchanged`"},
		{"POST /v1/plan", candidate(1, withRoles), "with documents"},
	},
	"POST /v1/config": {
		{"POST /v1/config", candidate(1, withRoles+"# more\n"), ""},
		{"POST /v1/config", candidate(1, withRoles+`acl_user "eve" { roles = [all] }`), "that changes permissions"},
	},
	"POST /v1/nodes/{node}/{verb}": {
		{request: "POST /v1/nodes/n2/standby", note: "and other verbs"},
		{request: "POST /v1/nodes/n2/fence"},
		{request: "POST /v1/nodes/n2/confirm-off"},
		{request: "POST /v1/nodes/n2/standby?dry-run=1"},
		{request: "POST /v1/nodes/n2/fence?dry-run=1"},
	},
	"POST /v1/resources/{rsc}/{verb}": {
		{request: "POST /v1/resources/web/stop", note: "and other verbs"},
		{request: "POST /v1/resources/db/stop"},
		{request: "POST /v1/resources/-/cleanup"},
		{request: "POST /v1/resources/db/stop?dry-run=1"},
	},
	"POST /v1/checks/{rsc}": {{request: "POST /v1/checks/web"}, {request: "POST /v1/checks/db"}},
	"POST /v1/virtual-servers/{rsc}/{server}/{verb}": {
		{request: "POST /v1/virtual-servers/web/a/drain", note: "and other verbs"},
		{request: "POST /v1/virtual-servers/db/a/drain"},
		{request: "POST /v1/virtual-servers/db/a/drain?dry-run=1"},
	},
	"POST /v1/cluster/maintenance":    {{request: "POST /v1/cluster/maintenance"}, {request: "POST /v1/cluster/maintenance?dry-run=1"}},
	"POST /v1/fencing/{node}/cleanup": {{request: "POST /v1/fencing/n2/cleanup"}, {request: "POST /v1/fencing/n2/cleanup?dry-run=1"}},
}

var placeholders = strings.NewReplacer("{node}", "n2", "{rsc}", "db", "{n}", "1")

// TestReferenceOfWhoMayUseWhat calls every route, with its real handler, as every kind of caller.
// With -rewrite it writes the table into the page.
func TestReferenceOfWhoMayUseWhat(t *testing.T) {
	f, _ := withACLs(t, withRoles)
	start := f.State()
	allowed := func(who context.Context, x sample) bool {
		f.mu.Lock()
		f.state = start
		f.mu.Unlock()
		ctx, cancel := context.WithCancel(who)
		cancel() // streams and waits end at once
		w := ask(ctx, NewServer(f, hclog.NewNullLogger()), placeholders.Replace(x.request), x.body)
		p, _ := PersonOf(who)
		if (w.Code == http.StatusForbidden || p.User == "lena" && !strings.Contains(x.request, "sign-out")) && f.State() != start {
			t.Errorf("%s by %s has changed the state", x.request, p.Name)
		}
		return w.Code != http.StatusForbidden
	}
	member := func(kind Caller) context.Context { return context.WithValue(t.Context(), peerKey{}, peer{kind: kind}) }
	var table strings.Builder
	for _, r := range Routes() {
		list := samples[r.Pattern]
		if list == nil {
			list = []sample{{request: r.Pattern}}
		}
		for _, x := range list {
			fmt.Fprintf(&table, "| %s |", strings.TrimSpace("`"+x.request+"` "+x.note))
			for _, who := range []context.Context{as(t, "nobody"), as(t, "lena"), as(t, "wendy"), as(t, "otto"), as(t, "conny"), as(t, "alma"), member(NodeCaller)} {
				table.WriteString(map[bool]string{true: " yes |", false: " |"}[allowed(who, x)])
			}
			table.WriteByte('\n')
			if allowed(member(WitnessCaller), x) || allowed(member(UnknownCaller), x) || allowed(member(ObserverCaller), x) != slices.Contains(r.Callers, NodeCaller) {
				t.Errorf("%s is open to a witness or a stranger, or differs between nodes and observers", x.request)
			}
		}
	}
	const page, head = "../../docs/reference/routes.md", "|---|---|---|---|---|---|---|---|\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(text), head)
	golden.File(t, page, before+head+table.String())
}

// ask makes one request, such as "GET /v1/status", as the caller of a context.
func ask(ctx context.Context, s *Server, request, body string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(request, " ")
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body)))
	return w
}
