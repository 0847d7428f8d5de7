package dashboard

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/browser"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// audited counts the lines of the audit that begin with a text.
func (c *cluster) audited(text string) (n int) {
	for _, r := range c.State().Audit {
		if strings.HasPrefix(r.What, text) {
			n++
		}
	}
	return n
}

func TestARepeatedConfirmationShowsTheFirstResult(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	for _, id := range []string{"a", "b"} { // one request removes both
		c.apply(state.Command{AddRule: &state.ManualRule{ID: id, Resource: "mailer", Node: "n3", Score: "-INFINITY"}})
	}
	colleague := api.Person{Name: "colleague", Roles: []string{"all"}}
	for _, query := range []string{
		"do=restart&resource=mailer", "do=move&resource=shop&node=n3", "do=node-standby&node=n3", "do=stop&resource=shop",
		"do=clear&resource=mailer&node=n3", "do=cluster-maintenance", "do=cluster-ready",
		"do=apply&base=1&document=new.hcl&text=%23new", "do=rollback&version=1",
	} {
		form, _ := url.ParseQuery(query)
		_, page := c.request(admin, "/ui/plan", form)
		form = formOf(page)
		_, page = c.request(admin, "/ui/do", form)
		says(t, page, "The cluster accepted the change", "Result Done")
		before := c.State()
		c.pages.Close() // another node, which shares only the log
		c.pages = New(Config{API: api.NewServer(c, hclog.NewNullLogger()), Store: c.store, Log: hclog.NewNullLogger()})
		for _, who := range []api.Person{admin, colleague} {
			_, page = c.request(who, "/ui/do", form)
			if says(t, page, "The cluster accepted the change", "was applied only once", "Result Done"); c.State() != before {
				t.Errorf("%s: %s has carried it out again", query, who.Name)
			}
		}
	}
	if rules := c.State().Settings.Rules; len(rules) > 0 {
		t.Errorf("rules are left: %v", rules)
	}
}

// restartForm confirms a restart.
func restartForm(t *testing.T) (*cluster, url.Values) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	_, page := c.request(admin, "/ui/plan?do=restart&resource=mailer", nil)
	return c, formOf(page)
}

func TestConfirmationsAtTheSameMomentActOnce(t *testing.T) {
	c, form := restartForm(t)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			_, page := c.request(admin, "/ui/do", form)
			says(t, page, "The cluster accepted the change: mailer restarts")
		})
	}
	if all.Wait(); c.audited("restart of") != 1 {
		t.Errorf("%d restarts", c.audited("restart of"))
	}
}

func TestANodeWithoutQuorumSaysWhatItKnows(t *testing.T) {
	c, form := restartForm(t)
	c.cutOff = core.ErrNoQuorum
	status, page := c.request(admin, "/ui/do", form)
	if says(t, page, "This node does not know whether the action was applied"); status < 500 || formOf(page).Encode() != form.Encode() {
		t.Errorf("status %d, and the form is %v", status, formOf(page))
	}
	for _, c.cutOff = range []error{nil, core.ErrNoQuorum} {
		_, page = c.request(admin, "/ui/do", form)
		says(t, page, "The cluster accepted the change")
	}
}

func TestAConfirmationThatCanNotBeToldFromARepetitionIsRefused(t *testing.T) {
	c, form := restartForm(t)
	c.format = 7
	_, page := c.request(admin, "/ui/do", form)
	says(t, page, "until all nodes are upgraded")
	says(t, c.do("do=node-maintenance&node=n2"), "The cluster accepted the change")
	c.format = core.Format
	c.do("do=node-ready&node=n2")

	c.request(admin, "/ui/do", form)
	for i := range state.KeepOnce {
		c.apply(state.Command{Once: &state.Once{Key: strconv.Itoa(i)}, SetAttribute: &state.SetAttribute{Node: "n1", Name: "a", Value: strconv.Itoa(i)}})
	}
	before := c.State()
	_, page = c.request(admin, "/ui/do", form)
	says(t, page, "no longer knows whether it was already applied")
	form.Del("nonce")
	_, page = c.request(admin, "/ui/do", form)
	if says(t, page, "this form is incomplete"); c.State() != before {
		t.Error("it was carried out")
	}
	says(t, c.do("do=restart&resource=mailer"), "The cluster accepted the change")
}

func TestAPlanWarnsOfCuttingThePageOff(t *testing.T) {
	const text = shop + `resource "vip" "address" { ip = "192.0.2.100/24" }` + "\n"
	c := newCluster(t, 2)
	c.configure("shop.hcl", text+`cluster "test" { remote-names = ["192.0.2.100"] }`, "")
	apply := "do=apply&base=1&document=shop.hcl&opened=shop.hcl&text="
	for _, try := range []struct{ local, form, want string }{
		{"192.0.2.100", "do=stop&resource=address", "This stops or moves 192.0.2.100"},
		{"192.0.2.100", apply + url.QueryEscape(text), "This removes the remote-names entry 192.0.2.100"},
		{"192.0.2.1", apply + url.QueryEscape(text+`cluster "test" { remote-access = false }`), "This turns remote access off"},
		{"192.0.2.1", "do=stop&resource=address", ""},
		{"192.0.2.100", "do=stop&resource=mailer", ""},
	} {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(try.local)})
		r, w := httptest.NewRequestWithContext(ctx, http.MethodPost, "/ui/plan", strings.NewReader(try.form)), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		c.as(admin).ServeHTTP(w, r)
		if says(t, w.Body.String(), "until you confirm", try.want); try.want == "" && strings.Contains(w.Body.String(), "this page") {
			t.Errorf("%s at %s warns: %s", try.form, try.local, words(w.Body.String()))
		}
	}
}

// The first answer is lost, as 'crm dashboard --listen' reports it. Later the session ends.
func TestTheScriptWaitsAndAsksAgain(t *testing.T) {
	c, _ := restartForm(t)
	var tries atomic.Int32
	var ended atomic.Bool
	lose := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case ended.Load():
			SignInProblem(w, r, http.StatusUnauthorized, "the certificate was revoked")
		case r.URL.Path == "/ui/do" && tries.Add(1) == 1:
			c.as(admin).ServeHTTP(httptest.NewRecorder(), r)
			select {
			case <-lose:
			case <-t.Context().Done():
			}
			http.Error(w, `{"kind":"unknown","message":"the connection broke"}`, http.StatusBadGateway)
		default:
			c.as(admin).ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	tab := browser.Start(t).NewTab()
	tab.Open(server.URL + "/ui/plan?do=restart&resource=mailer")
	tab.Click("#confirm")
	tab.See("#waiting:not([hidden])", "Waiting")
	tab.Await(`document.querySelector("#confirm").disabled && !document.body.textContent.includes("Nothing changes")`)
	close(lose)
	if tab.See("#progress h2", "Done"); c.audited("restart of") != 1 || tries.Load() < 2 {
		t.Errorf("%d restarts by %d requests", c.audited("restart of"), tries.Load())
	}
	tab.Await(`location.pathname == "/ui/progress"`)

	tab.Click("nav a", "Configuration")
	tab.Click("main a", "New document")
	tab.Type("#text", "# typed")
	tab.Click("main a", "Cancel")
	tab.Click("main a", "New document")
	tab.Await(`document.querySelector("#text")?.value == "# typed"`)

	// The open page learns of it when its stream ends. The next page is the one for signing in.
	tab.See("#source", "Live from")
	ended.Store(true)
	server.CloseClientConnections()
	tab.See("#alarm", "Not signed in: the certificate was revoked")
	tab.Await(`document.title.startsWith("Unknown · test")`)
	tab.Click("nav a", "Overview")
	tab.See("main [role=alert]", "the certificate was revoked")
	tab.Await(`document.title == "Sign in · Holdfast" && !document.querySelector("nav")`)
}
