package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const withRoles = `
options {
  fencing-enabled = false
  enable-acl      = true
}
resource "process" "web" { command = "/bin/true" }
resource "process" "db" { command = "/bin/true -phunter2" }
group "shop" {
  resource "process" "cart" { command = "/bin/true" }
  resource "process" "till" { command = "/bin/true" }
}
acl_role "web-team" { operate = [web, cart] }
acl_role "stopper" {
  permission "read" { xpath = "/cib" }
  permission "write" { xpath = "//primitive[@id='db']/meta_attributes/nvpair[@name='target-role']" }
}
acl_user "lena" { roles = [look] }
acl_user "wendy" { roles = [web-team] }
acl_user "stan" { roles = [stopper] }
acl_user "otto" { roles = [operate] }
acl_user "conny" { roles = [configure] }
acl_user "alma" { roles = [all] }
`

func as(t *testing.T, user string) context.Context {
	return WithPerson(t.Context(), Person{Name: user + "@n1", User: user})
}

func asRoot(t *testing.T) context.Context {
	return WithPerson(t.Context(), Person{Name: "root@n1", User: "root", Roles: []string{"all"}})
}

func withACLs(t *testing.T, text string) (*fakeDaemon, *Server) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2")
	s := NewServer(f, hclog.NewNullLogger())
	commit(t, s, text)
	return f, s
}

func commit(t *testing.T, s *Server, text string) {
	t.Helper()
	if w := ask(asRoot(t), s, "POST /v1/config", candidate(s.backend.State().Config.Version, text)); w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
}

func TestAStrictDryRunNeedsTheRightsOfTheChange(t *testing.T) {
	_, s := withACLs(t, withRoles)
	for name, refused := range map[string]bool{"web": false, "db": true} {
		if _, err := s.Permits().Resource(Strictly(as(t, "wendy")), name, "stop", ResourceRequest{}, true); (err != nil) != refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestARightOnOneResourceReachesNoOther(t *testing.T) {
	_, s := withACLs(t, withRoles)
	for _, x := range []struct{ who, request, refusal string }{
		{"wendy", "POST /v1/resources/cart/cleanup", ""},
		{"wendy", "POST /v1/resources/web/clear", ""},
		{"wendy", "POST /v1/resources/cart/ban", "cart is a part of shop"},
		{"wendy", "POST /v1/resources/shop/stop", "permission to operate shop"},
		{"wendy", "POST /v1/resources/-/cleanup", "affects all resources"},
		{"wendy", "POST /v1/resources/db/stop?dry-run=", "wendy@n1 has the role look"},
		{"wendy", "POST /v1/attribute", "needs the role configure"},
		{"stan", "POST /v1/resources/db/stop", ""},
		{"stan", "POST /v1/resources/db/move", "needs the role operate"},
		{"stan", "POST /v1/resources/db/unmanage", "needs the role operate"},
		{"stan", "POST /v1/resources/web/stop", "needs the role operate"},
	} {
		w := ask(as(t, x.who), s, x.request, "")
		if want := map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[x.refusal == ""]; w.Code != want || !strings.Contains(w.Body.String(), x.refusal) {
			t.Errorf("%s by %s: %d %s", x.request, x.who, w.Code, w.Body)
		}
	}
}

func TestADryRunByWhoMayLookOrdersNoProbes(t *testing.T) {
	f, s := withACLs(t, withRoles)
	ask(asRoot(t), s, "POST /v1/cluster/maintenance", "")
	for who, probes := range map[string]bool{"lena": false, "otto": true} {
		before := f.State()
		if w := ask(as(t, who), s, "POST /v1/cluster/maintenance?dry-run=1", `{"off": true}`); w.Code != http.StatusOK || (f.State() != before) != probes {
			t.Errorf("%s: changed %v, %s", who, f.State() != before, w.Body)
		}
	}
}

func TestWhoMayConfigureGrantsNothing(t *testing.T) {
	_, s := withACLs(t, withRoles)
	byVariable := withRoles + "variable \"r\" { default = \"look\" }\nacl_user \"eve\" { roles = [var.r] }\n"
	commit(t, s, byVariable)
	withValue, _ := json.Marshal(Candidate{Base: 2, Documents: document(byVariable).Documents, Variables: map[string]string{"r": "all"}})
	edited := func(old, text string) string { return candidate(2, strings.Replace(byVariable, old, text, 1)) }
	for what, body := range map[string]string{
		"own role":      edited("[configure]", "[all]"),
		"the option":    edited("= true", "= false"),
		"an account":    edited(`"alma" { roles = [all] }`, "\"alma\" {\nroles = [all]\nname = \"conny\"\n}"),
		"user to group": edited(`acl_user "alma"`, `acl_group "alma"`),
		"a resource":    edited("[web, cart]", "[web, db]"),
		"a variable":    string(withValue),
		"a later base":  candidate(3, byVariable),
	} {
		if w := ask(as(t, "conny"), s, "POST /v1/config", body); w.Code != http.StatusForbidden {
			t.Errorf("%s: %d %s", what, w.Code, w.Body)
		}
	}
	if w := ask(as(t, "conny"), s, "POST /v1/config", candidate(1, withRoles+`acl_user "eve" { roles = [all] }`)); w.Code == http.StatusOK {
		t.Errorf("an earlier base: %s", w.Body)
	}
	if w := ask(as(t, "conny"), s, "POST /v1/config", edited("[web, cart]", "[cart]")); w.Code != http.StatusOK {
		t.Errorf("taking a resource out of a role: %s", w.Body)
	}
}

func TestWhoMayLookSeesNoParameter(t *testing.T) {
	f, s := withACLs(t, withRoles)
	f.frozen = true // so that operations are pending, and something is being removed
	commit(t, s, strings.NewReplacer(`"web" { command = "/bin/true"`, `"web" { command = "/bin/true -phunter2"`, `"db"`, `"db2"`, `'db'`, `'db2'`).Replace(withRoles))
	d, err := f.Decision(lookup.Time(f.State().Clock))
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range d.Ready {
		f.apply(state.Command{Begin: &state.Begin{Seen: f.state.Index, Ops: []state.Operation{{Key: a.ID, Node: a.Node, Action: a}}}})
	}
	if w := ask(as(t, "conny"), s, "GET /v1/state?as-allowed=1", ""); !strings.Contains(w.Body.String(), "hunter2") || len(f.State().Pending) == 0 {
		t.Fatalf("there is nothing to hide: %s", w.Body)
	}
	requests := []sample{
		{request: "GET /v1/state?as-allowed=1"},
		{request: "GET /v1/explain?resource=web"},
		{request: "GET /v1/explain?resource=db2"},
		{request: "POST /v1/resources/web/ban?dry-run=1", body: `{"node": "n1"}`},
		{request: "POST /v1/plan", body: `{"unchanged": true, "if": ["node-fail=n1"]}`},
	}
	for _, r := range Routes() {
		if r.Pattern != "GET /v1/openapi.json" { // it names the field
			requests = append(requests, sample{request: placeholders.Replace(r.Pattern)})
		}
	}
	ctx, cancel := context.WithCancel(as(t, "otto"))
	cancel()
	for _, x := range requests {
		if text := ask(ctx, s, x.request, x.body).Body.String(); strings.Contains(text, "hunter2") || strings.Contains(text, `digest"`) {
			t.Errorf("%s: %s", x.request, text)
		}
	}
}

// firstWrite says when a stream has begun.
type firstWrite struct {
	*httptest.ResponseRecorder
	begun chan struct{}
}

func (w firstWrite) WriteHeader(int) { close(w.begun) }

func TestAStreamEndsWithItsRight(t *testing.T) {
	f, s := withACLs(t, withRoles)
	w, ended := firstWrite{httptest.NewRecorder(), make(chan struct{})}, make(chan struct{})
	go func() {
		defer close(ended)
		s.Handler().ServeHTTP(w, httptest.NewRequestWithContext(as(t, "lena"), http.MethodGet, "/v1/watch", nil))
	}()
	<-w.begun
	commit(t, s, strings.Replace(withRoles, `"lena"`, `"lea"`, 1))
	<-ended
	f.quorum = false
	for who, want := range map[string]int{"lena": http.StatusForbidden, "lea": http.StatusOK} {
		if got := ask(as(t, who), s, "GET /v1/status", "").Code; got != want {
			t.Errorf("%s without quorum: %d", who, got)
		}
	}
}

// The first release stored this text, and enforced none of it.
const released = `
options {
  fencing-enabled = false
  enable-acl      = true
}
acl_role "reader" {
  permission "read" { xpath = "/cib" }
}
acl_role "odd" {
  permission "deny" { xpath = "//nvpair" }
}
acl_user "lena" { roles = [reader] }
`

func TestAnUpgradeLetsNobodyIn(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	docs := document(released).Documents
	f.must(t, state.Command{By: "root", SetConfig: &state.SetConfig{Documents: docs, Policy: grant.DecodeStored(docs).Policy}})
	s := NewServer(f, hclog.NewNullLogger())
	check := func(when string, want bool) {
		t.Helper()
		warned := strings.Contains(ask(asRoot(t), s, "GET /v1/status", "").Body.String(), "grant nothing yet")
		if got := s.RightsOf(Person{User: "lena"}).Has(RoleLook); got != want || warned == want {
			t.Errorf("%s: may look %v, warned %v", when, got, warned)
		}
	}
	refused := func(text string) {
		t.Helper()
		if w := ask(asRoot(t), s, "POST /v1/config", candidate(f.State().Config.Version, text)); !strings.Contains(w.Body.String(), "deny is not supported") || w.Code == http.StatusOK {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	}
	backup := func() string { return ask(asRoot(t), s, "GET /v1/cluster/backup", "").Body.String() }
	check("after the upgrade", false)
	old := backup()
	commit(t, s, released+`resource "process" "web" { command = "/bin/true" }`)
	check("after another change", false)
	refused(strings.Replace(released, "//nvpair", "//op", 1))
	commit(t, s, strings.Replace(released, "= true", "= false", 1))
	refused(released)
	commit(t, s, strings.Replace(released, `permission "deny" { xpath = "//nvpair" }`, "", 1))
	check("switched on anew", true)
	recent := backup()
	ask(asRoot(t), s, "POST /v1/cluster/restore", old)
	check("from a backup of the first release", false)
	ask(asRoot(t), s, "POST /v1/cluster/restore", recent)
	check("from a recent backup", true)
}

func TestRefusalsAreInTheAuditAndNotInTheLog(t *testing.T) {
	f, s := withACLs(t, withRoles)
	before := f.State()
	for range 3 {
		ask(as(t, "lena"), s, "POST /v1/resources/db/stop", "")
	}
	ask(as(t, "otto"), s, "POST /v1/resources/bd/stop", "")
	ask(asRoot(t), s, "POST /v1/config", candidate(1, `resource "process" "x" { command = hunter2 }`))
	var got Refusals
	if err := json.Unmarshal(ask(as(t, "lena"), s, "GET /v1/cluster/refusals", "").Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	same := func(a, b Refusal) bool {
		return a.Who == b.Who && a.What == b.What && a.Count == b.Count && strings.HasPrefix(a.Why, b.Why)
	}
	if !slices.EqualFunc(got.Refusals, []Refusal{
		{Who: "lena@n1", What: "POST /v1/resources/db/stop", Count: 3, Why: "this needs the role operate"},
		{Who: "otto@n1", What: "POST /v1/resources/bd/stop", Count: 1, Why: "there is no resource bd"},
		{Who: "root@n1", What: "POST /v1/config", Count: 1, Why: "failed: configuration"},
	}, same) || f.State() != before {
		t.Errorf("%+v", got)
	}
}

func TestWhoMayLookCannotFillTheLogBySigningOut(t *testing.T) {
	f, s := withACLs(t, withRoles)
	before := f.State().Index
	for range 3 * rationPerMinute {
		ask(as(t, "lena"), s, "POST /v1/access/sign-out", "")
	}
	if entries := f.State().Index - before; entries == 0 || entries > 2*rationPerMinute { // a minute may end meanwhile
		t.Errorf("%d entries", entries)
	}
}

// Nobody looks a session's groups up while its node is down, so it must not outlast a membership for long.
func TestASessionWithTheRightsOfAGroupIsShort(t *testing.T) {
	_, s := withACLs(t, withRoles+`acl_group "oncall" { roles = [operate] }`)
	const day = 24 * 60 * 60
	for _, try := range []struct {
		user, group string
		seconds     int64
		granted     bool
	}{{"olga", "oncall", day, true}, {"olga", "oncall", day + 1, false}, {"otto", "users", 30 * day, true}} {
		r := &ops.Request{Service: s.ops, Person: Person{Name: try.user, User: try.user, Groups: []string{try.group}}}
		if _, _, err := r.Session(LinkRequest{For: try.seconds}); (err == nil) != try.granted {
			t.Errorf("%+v: %v", try, err)
		}
	}
}

func TestArgumentsOfARunNeedMoreThanOperate(t *testing.T) {
	_, s := withACLs(t, withRoles+`job "bill" { command = "true" }
job "other" { command = "true" }
acl_role "shop-team" { operate = [bill] }
acl_user "sue" { roles = [shop-team] }`)
	const arguments = `{"arguments":["--secret"]}`
	for _, x := range []struct {
		who, request, body string
		code               int
	}{
		{"sue", "POST /v1/jobs/bill/runs", arguments, http.StatusOK},
		{"conny", "POST /v1/jobs/bill/runs", arguments, http.StatusOK},
		{"otto", "POST /v1/jobs/bill/runs", "", http.StatusOK},
		{"otto", "POST /v1/jobs/bill/runs", arguments, http.StatusForbidden},
		{"sue", "POST /v1/jobs/other/runs", "", http.StatusForbidden},
		{"sue", "POST /v1/jobs/other/pause", "", http.StatusForbidden},
		{"lena", "GET /v1/jobs/bill/output/1", "", http.StatusForbidden},
		{"lena", "GET /v1/jobs/bill", "", http.StatusOK},
		{"lena", "GET /v1/state?" + asAllowed, "", http.StatusOK},
	} {
		if w := ask(as(t, x.who), s, x.request, x.body); w.Code != x.code || x.who == "lena" && strings.Contains(w.Body.String(), "--secret") {
			t.Errorf("%s by %s: %d %s", x.request, x.who, w.Code, w.Body)
		}
	}
}
