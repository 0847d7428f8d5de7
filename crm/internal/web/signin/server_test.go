package signin

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// testCluster is two servers on one state.
type testCluster struct {
	t      *testing.T
	n1, n2 *Server

	mu      sync.Mutex
	state   *state.State
	quorum  bool
	nodes   [][]byte
	refused []string
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newCluster(t *testing.T) *testCluster {
	c := &testCluster{t: t, state: state.New(), quorum: true}
	id := must(identity.Create("prod", "n1", time.Now()))
	c.n1, c.n2 = c.server(id), c.server(must(id.Rekey(time.Now())))
	return c
}

func (c *testCluster) server(id *identity.Identity) *Server {
	c.nodes = append(c.nodes, id.CertHash())
	behind := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p, known := api.PersonOf(r.Context())
		if r.URL.Path == "/v1/watch" {
			<-r.Context().Done()
		}
		if !known && !isAsset(r) {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintf(w, "hello %s %v", p.Name, p.Roles)
	})
	return must(New(Config{
		Identity: id, Cluster: c, SiteDir: c.t.TempDir(), MakersFile: c.t.TempDir() + "/sessions.json",
		API: behind, Pages: behind, Log: hclog.NewNullLogger(), Problem: testPage,
		Refused: func(who, request, why string) { c.refused = append(c.refused, who+": "+request+": "+why) },
	}))
}

func testPage(w http.ResponseWriter, _ *http.Request, status int, text string) {
	http.Error(w, "page: "+text, status)
}

func (c *testCluster) locked(f func()) { c.mu.Lock(); defer c.mu.Unlock(); f() }

func (c *testCluster) State() (s *state.State)    { c.locked(func() { s = c.state }); return s }
func (c *testCluster) Changed() <-chan struct{}   { return nil }
func (c *testCluster) Sync(context.Context) error { return nil }

func (c *testCluster) IsNode(hash []byte) (ok bool) {
	c.locked(func() { ok = slices.ContainsFunc(c.nodes, func(h []byte) bool { return bytes.Equal(h, hash) }) })
	return ok
}

func (c *testCluster) Cluster() api.Cluster {
	c.mu.Lock()
	defer c.mu.Unlock()
	return api.Cluster{Self: "n1", Quorum: c.quorum, Members: []api.Member{
		{Name: "n1", Addresses: []string{"192.0.2.1:7413"}},
		{Name: "n2", Addresses: []string{"[2001:db8::2]:7413"}},
		{Name: "w", Addresses: []string{"192.0.2.9:7414"}, Witness: true},
	}}
}

func (c *testCluster) Propose(_ context.Context, cmd state.Command) (out state.Outcome, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.quorum {
		return out, core.ErrNoQuorum
	}
	cmd.At = time.Now().UnixMilli()
	c.state, out = state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Data: must(cmd.Encode())})
	return out, nil
}

func (c *testCluster) do(cmd state.Command) { must(c.Propose(c.t.Context(), cmd)) }

func (c *testCluster) link() string {
	return must(c.n1.SignLink(api.Person{Name: "alice", Roles: []string{"look"}}, api.Credential{Who: "alice", Expires: time.Now().Add(time.Hour)}))
}

// signIn opens a link of n1 at n2, and returns the cookie.
func (c *testCluster) signIn() *http.Cookie {
	return ask(c.n2, "GET "+c.link()).Result().Cookies()[0]
}

// certificate is valid for an hour. Its record is left to the caller.
func (c *testCluster) certificate() (*x509.Certificate, *state.Certificate) {
	key, expires := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), time.Now().Add(time.Hour)
	cert := must(x509.ParseCertificate(must(c.n1.authority.signClient("bob", key.Public(), expires))))
	return cert, &state.Certificate{Key: api.KeyHash(cert.RawSubjectPublicKeyInfo), Name: "bob", Roles: []string{"operate"}, Expires: expires.UnixMilli()}
}

// ask sends "METHOD PATH" with headers as text, cookies, certificates and forms.
func ask(h http.Handler, line string, with ...any) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(line, " ")
	if strings.HasPrefix(path, "/") {
		path = "https://192.0.2.1:7413" + path
	}
	r := httptest.NewRequest(method, path, nil)
	for _, part := range with {
		switch v := part.(type) {
		case string:
			name, value, _ := strings.Cut(v, ": ")
			r.Header.Set(name, value)
		case *http.Cookie:
			r.AddCookie(v)
		case *x509.Certificate:
			r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{v}}
		case url.Values:
			r.PostForm = v
		}
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func expect(t *testing.T, w *httptest.ResponseRecorder, status int, text string) {
	t.Helper()
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		t.Errorf("got %d %q, want %d with %q", w.Code, w.Body, status, text)
	}
	if w.Header().Get("X-Frame-Options") != "DENY" {
		t.Error("the answer can be framed")
	}
}

func sessionOf(t *testing.T, w *httptest.ResponseRecorder) (s sessionInfo) {
	t.Helper()
	if err := json.Unmarshal(w.Body.Bytes(), &s); err != nil || s.Token == "" {
		t.Fatalf("no session in %q", w.Body)
	}
	return s
}

func TestALinkSignsInOnEveryNodeWithoutQuorum(t *testing.T) {
	c := newCluster(t)
	c.quorum = false
	w := ask(c.n2, "GET "+c.link(), "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document")
	cookie := w.Result().Cookies()[0]
	if w.Header().Get("Location") != "/" || !cookie.Secure || !cookie.HttpOnly || cookie.SameSite != http.SameSiteLaxMode {
		t.Errorf("headers: %v", w.Header())
	}
	expect(t, ask(c.n2, "GET /", cookie), 200, "hello alice [look]")
	s := sessionOf(t, ask(c.n2, "GET /ui/session", cookie))
	if want := []string{"https://192.0.2.1:7413", "https://[2001:db8::2]:7413"}; !slices.Equal(s.Origins, want) {
		t.Errorf("origins: %v", s.Origins)
	}
	expect(t, ask(c.n1, "GET /v1/status", "Authorization: Bearer "+s.Token), 200, "hello alice")
	expect(t, ask(c.n1, "GET /v1/status"), 401, `"kind":"privilege"`)
	expect(t, ask(c.n1, "GET /"), 401, "hello  []")
	expect(t, ask(c.n1, "GET /ui/assets/style.css"), 200, "hello")
	if len(c.refused) > 0 {
		t.Errorf("audited: %v", c.refused)
	}
}

func TestLinksAndSessionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		link, cookie := c.link(), c.signIn()
		time.Sleep(api.LinkLifetime)
		expect(t, ask(c.n1, "GET "+link), 401, "page: this link expired at")
		time.Sleep(time.Hour - api.LinkLifetime - time.Second)
		last := sessionOf(t, ask(c.n1, "GET /ui/session", cookie))
		time.Sleep(time.Second)
		expect(t, ask(c.n1, "GET /", cookie), 401, "page: this session expired at")
		expect(t, ask(c.n1, "GET /v1/status", "Authorization: Bearer "+last.Token), 401, "this session expired at")
		if len(c.refused) != 3 || !strings.HasPrefix(c.refused[0], "alice at 192.0.2.1: GET /ui/sign-in: this link expired") {
			t.Errorf("audited: %q", c.refused)
		}
	})
}

func TestAlteredAndForeignLinksAreRefused(t *testing.T) {
	c := newCluster(t)
	path, secret, _ := strings.Cut(c.link(), "=")
	raw := must(tokenEncoding.DecodeString(secret))
	for i := range raw {
		altered := bytes.Clone(raw)
		altered[i] ^= 1
		expect(t, ask(c.n1, "GET "+path+"="+tokenEncoding.EncodeToString(altered)), 401, "incomplete or was altered")
	}
	expect(t, ask(c.n1, "GET "+path+"="+secret[:100]), 401, "incomplete or was altered")
	expect(t, ask(c.n1, "GET "+newCluster(t).link()), 401, "for another cluster")
	expect(t, ask(c.n1, "GET /v1/status", "Authorization: Bearer "+secret), 401, "incomplete or was altered")
	expect(t, ask(c.n1, "GET "+path+"="+c.signIn().Value), 401, "incomplete or was altered")
}

func TestSessionsEndWithTheNodeThatMadeTheirLink(t *testing.T) {
	c := newCluster(t)
	cookie := c.signIn()
	c.nodes = c.nodes[1:]
	expect(t, ask(c.n2, "GET /", cookie), 401, "not signed by a current node")
	expect(t, ask(c.n2, "GET "+c.link()), 401, "not signed by a current node")
}

func TestOnlyRegisteredCertificatesCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		cert, record := c.certificate()
		expect(t, ask(c.n2, "GET /v1/status", cert), 401, "not known to this node") // as a removed node could sign it
		foreign, _ := newCluster(t).certificate()
		expect(t, ask(c.n2, "GET /", foreign), 401, `page: the certificate of "bob" was not issued by cluster prod`)

		c.do(state.Command{AddCertificate: record})
		expect(t, ask(c.n2, "GET /v1/status", cert), 200, "hello bob (certificate) [operate]")
		token := "Authorization: Bearer " + sessionOf(t, ask(c.n2, "GET /ui/session", cert)).Token
		expect(t, ask(c.n1, "GET /v1/status", token), 200, "hello bob")
		c.do(state.Command{RevokeCertificates: &state.RevokeCertificates{Keys: []string{record.Key}}})
		expect(t, ask(c.n2, "GET /v1/status", cert), 401, "of bob was revoked at")
		expect(t, ask(c.n1, "GET /v1/status", token), 401, "of bob was revoked at")

		cert, record = c.certificate()
		c.do(state.Command{AddCertificate: record})
		time.Sleep(time.Hour)
		expect(t, ask(c.n2, "GET /v1/status", cert), 401, "of bob expired at")
		expect(t, ask(c.n2, "GET /", cert, c.signIn()), 200, "hello alice")
		if len(c.refused) != 5 {
			t.Errorf("audited: %q", c.refused)
		}
	})
}

func TestOtherSitesCanNotUseCookieOrCertificate(t *testing.T) {
	c := newCluster(t)
	cert, record := c.certificate()
	c.do(state.Command{AddCertificate: record})
	cookie := c.signIn()
	for _, ambient := range []any{cookie, cert} {
		expect(t, ask(c.n1, "POST /v1/nodes/n1/standby", ambient, "Sec-Fetch-Site: same-origin"), 200, "hello")
		expect(t, ask(c.n1, "GET /", ambient, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"), 200, "hello")
		for _, w := range []*httptest.ResponseRecorder{
			ask(c.n1, "POST /v1/nodes/n1/standby", ambient, "Sec-Fetch-Site: cross-site"),
			ask(c.n1, "POST /ui/do", ambient, "Sec-Fetch-Site: same-site", "Sec-Fetch-Dest: document"),
			ask(c.n1, "POST /ui/sign-out", ambient, "Origin: https://other.example"),
			ask(c.n1, "GET /", ambient, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: iframe"),
			ask(c.n1, "GET /ui/session", ambient, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: empty"),
		} {
			if expect(t, w, 403, "comes from another site"); w.Header().Get("Access-Control-Allow-Origin") != "" {
				t.Error("another site may read the answer")
			}
		}
		expect(t, ask(c.n1, "POST /v1/nodes/n1/standby", ambient, "Sec-Fetch-Site: cross-site", "Authorization: Bearer x"), 401, "altered")
		expect(t, ask(c.n1, "POST /ui/session", ambient, "Sec-Fetch-Site: cross-site"), 401, "altered")
	}
}

func TestAPageOfAnotherOriginUsesABearerToken(t *testing.T) {
	c := newCluster(t)
	exchanged := ask(c.n1, "POST /ui/session", url.Values{"link": {" https://192.0.2.1:7413" + c.link() + "\n"}}, "Sec-Fetch-Site: cross-site")
	for _, w := range []*httptest.ResponseRecorder{
		exchanged,
		ask(c.n1, "OPTIONS /ui/live", "Access-Control-Request-Method: GET"),
		ask(c.n2, "POST /ui/do", "Authorization: Bearer "+sessionOf(t, exchanged).Token, "Sec-Fetch-Site: cross-site"),
	} {
		if h := w.Header(); w.Code >= 300 || h.Get("Access-Control-Allow-Origin") != "*" || h.Get("Access-Control-Allow-Credentials")+h.Get("Set-Cookie") != "" {
			t.Errorf("%d %v", w.Code, h)
		}
	}
}

// run runs a server until the test ends.
func run(t *testing.T, d *Server) {
	done := make(chan struct{})
	go func() { defer close(done); d.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
}

func TestASignOutWithoutQuorumReachesTheOthersLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.quorum = false
		run(t, c.n1)
		link, other := c.link(), c.signIn()
		cookie := ask(c.n1, "GET "+link).Result().Cookies()[0]
		expect(t, ask(c.n1, "POST /ui/sign-out", cookie), 200, "signed out of this node")
		expect(t, ask(c.n1, "GET /", cookie), 401, "revoked by a sign-out")
		c.locked(func() { c.quorum = true })
		time.Sleep(2 * recheckEvery)
		expect(t, ask(c.n2, "GET /", cookie), 401, "revoked by a sign-out")
		expect(t, ask(c.n2, "GET "+link), 401, "revoked by a sign-out")
		expect(t, ask(c.n2, "GET /", other), 200, "hello alice")
	})
}

func TestStreamsEndWithTheirCredential(t *testing.T) {
	for name, end := range map[string]func(c *testCluster, key string){
		"expiry": func(*testCluster, string) { time.Sleep(time.Hour) },
		"revocation": func(c *testCluster, key string) {
			c.do(state.Command{RevokeCertificates: &state.RevokeCertificates{Keys: []string{key}}})
			c.do(state.Command{EndSessions: &state.EndSessions{Who: "alice"}})
		},
		"remote-access": func(c *testCluster, _ string) {
			off := *c.State()
			off.Config.Cluster.NoRemoteAccess = true
			c.locked(func() { c.state = &off })
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			run(t, c.n1)
			cert, record := c.certificate()
			c.do(state.Command{AddCertificate: record})
			ended := make(chan struct{}, 2)
			for _, credential := range []any{cert, c.signIn()} {
				go func() { ask(c.n1, "GET /v1/watch", credential); ended <- struct{}{} }()
			}
			if time.Sleep(time.Minute); len(ended) > 0 {
				t.Fatalf("a stream ended before the %s", name)
			}
			end(c, record.Key)
			if time.Sleep(2 * recheckEvery); len(ended) != 2 {
				t.Fatalf("%d of 2 streams ended after the %s", len(ended), name)
			}
		})
	}
}
