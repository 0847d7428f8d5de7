package api

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func expectAnswer(ctx context.Context, t *testing.T, s *Server, request, body string, code int, part string) {
	t.Helper()
	if w := ask(ctx, s, request, body); w.Code != code || !strings.Contains(w.Body.String(), part) {
		t.Errorf("%s %s: %d %s, want %d with %q", request, body, w.Code, w.Body, code, part)
	}
}

func TestAVerbRefusesWhatItWouldIgnore(t *testing.T) {
	f, s := withACLs(t, withRoles)
	before := f.State()
	for _, x := range [][3]string{
		{"resources/web/stop", `{"node":"n2"}`, "is for ban, cleanup, clear, move, prefer"},
		{"resources/web/stop", `{"for":60}`, "is for ban, prefer"},
		{"resources/web/move", `{"node":"n2","for":60}`, "move does not accept the field"},
		{"resources/web/ban", `{"node":"n2","score":"5"}`, "is for prefer"},
		{"resources/-/cleanup", `{"off":true}`, "is for maintenance"},
		{"nodes/n2/maintenance", `{"off":true}`, "is for fence"},
		{"nodes/n2/fence", `{"until-reboot":true}`, "is for standby"},
		{"resources/web/ban", `{"for":"1h"}`, "must be a whole number (found: string)"},
		{"resources/web/ban", `[]`, "the request must be an object"},
	} {
		expectAnswer(asRoot(t), t, s, "POST /v1/"+x[0], x[1], http.StatusBadRequest, x[2])
	}
	if f.State() != before {
		t.Error("a refused request has changed the state")
	}
	expectAnswer(asRoot(t), t, s, "POST /v1/resources/web/stop", `{"node":"","off":false}`, http.StatusOK, "web will stop")
}

func TestABanOfTheLastNodeSaysSo(t *testing.T) {
	_, s := withACLs(t, withRoles)
	if w := ask(asRoot(t), s, "POST /v1/resources/web/ban", `{"node":"n1"}`); w.Code != http.StatusOK || strings.Contains(w.Body.String(), "no node") {
		t.Errorf("the first ban: %s", w.Body)
	}
	expectAnswer(asRoot(t), t, s, "POST /v1/resources/web/ban", `{"node":"n2"}`, http.StatusOK, "web will stop, because no node is left to run it")
}

func TestSignOutTakesNamesAsTheAuditShowsThem(t *testing.T) {
	f, s := withACLs(t, withRoles)
	for name, want := range map[string]string{
		"alice@n1": "alice", "alice@n2 (link)": "alice", "deploy (certificate) (link)": "deploy", "carol (link from root@n1)": "carol",
		"bob@example.org@n1": "bob@example.org", "bob@example.org": "bob@example.org",
	} {
		expectAnswer(asRoot(t), t, s, "POST /v1/access/sign-out", `{"name":"`+name+`"}`, http.StatusOK, "cannot verify that this user had any sessions")
		if all := f.State().SignOuts; all[len(all)-1].Who != want {
			t.Errorf("%s signs out %q, want %q", name, all[len(all)-1].Who, want)
		}
	}
	expectAnswer(asRoot(t), t, s, "POST /v1/access/sign-out", `{"name":"@n1"}`, http.StatusBadRequest, "does not name a user")
	expectAnswer(as(t, "lena"), t, s, "POST /v1/access/sign-out", `{"name":"lena@n1"}`, http.StatusOK, "ended the sessions of lena")
	expectAnswer(as(t, "lena"), t, s, "POST /v1/access/sign-out", `{"name":"otto@n1"}`, http.StatusForbidden, "role all")
}

func TestASecondRevocationChangesNothing(t *testing.T) {
	_, s := withACLs(t, withRoles)
	record := &state.Certificate{Key: KeyHash(nil), Name: "deploy", Roles: []string{"look"}, Expires: 1 << 60}
	must(s.backend.Propose(t.Context(), state.Command{AddCertificate: record}))
	for _, want := range []string{`"changed":true`, `"changed":false`} {
		expectAnswer(asRoot(t), t, s, "POST /v1/access/revoke", `{"certificate":"deploy"}`, http.StatusOK, want)
	}
}

func TestATokenSharesTheKeysOfItsCertificate(t *testing.T) {
	owner := func(name, session string) string {
		return keyOwner(WithCredential(WithPerson(t.Context(), Person{Name: name}), Credential{Who: "deploy", Certificate: "k", Session: session}))
	}
	if a, b := owner("deploy (certificate)", ""), owner("deploy (certificate) (link)", "s"); a != b || a == keyOwner(as(t, "deploy")) {
		t.Errorf("the owners are %q and %q", a, b)
	}
}

func TestOnlyTheRoleAllTurnsRemoteAccessOff(t *testing.T) {
	f, s := withACLs(t, withRoles)
	off := candidate(f.State().Config.Version, withRoles+`cluster "lab" { remote-access = false }`)
	expectAnswer(as(t, "conny"), t, s, "POST /v1/config", off, http.StatusForbidden, "changes remote-access")
	expectAnswer(as(t, "alma"), t, s, "POST /v1/config", off, http.StatusOK, `"changed":true`)
}

func TestARefusalNamesARoleThatIsNotInForce(t *testing.T) {
	_, s := withACLs(t, "options { fencing-enabled = false }")
	ctx := WithPerson(t.Context(), Person{Name: "web (certificate)", Roles: []string{"web-team"}})
	expectAnswer(ctx, t, s, "GET /v1/status", "", http.StatusForbidden, "web-team, which grants nothing unless")
}
