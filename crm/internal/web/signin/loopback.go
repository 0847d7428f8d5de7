package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// Loopback serves a daemon's pages on a local port, with the rights of the user who runs it.
//
// Every local user can connect to that port, and a web site can point its own name at it. So
// it has a link and a session of its own, and answers only under a loopback name.
type Loopback struct {
	listener net.Listener
	problem  problemPage
	proxy    *httputil.ReverseProxy

	link, session      string
	openUntil, expires time.Time

	signedOut chan struct{}
	signOut   func()
}

// NewLoopback prepares a session of that length. daemon is an [api.Client]'s transport.
func NewLoopback(l net.Listener, daemon http.RoundTripper, lasts time.Duration, problem func(http.ResponseWriter, *http.Request, int, string)) *Loopback {
	now, signedOut := time.Now().Truncate(time.Second), make(chan struct{})
	b := &Loopback{
		listener: l, problem: problem, link: rand.Text(), session: rand.Text(),
		openUntil: now.Add(min(api.LinkLifetime, lasts)), expires: now.Add(lasts),
		signedOut: signedOut, signOut: sync.OnceFunc(func() { close(signedOut) }),
	}
	b.proxy = &httputil.ReverseProxy{
		Transport: daemon, FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0), Rewrite: toDaemon,
		ModifyResponse: func(r *http.Response) error { protect(r.Header); return nil },
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			protect(w.Header())
			tellProblem(w, r, problem, http.StatusBadGateway, "the daemon does not answer: "+err.Error())
		},
	}
	return b
}

// toDaemon drops what was meant for this server, and has been checked here.
func toDaemon(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.Host, r.Out.Host = "http", "crm", "crm"
	for _, name := range []string{"Authorization", "Cookie", "Origin", "Referer", "Sec-Fetch-Site"} {
		r.Out.Header.Del(name)
	}
}

// SignIn is the link, and how long it and its session last.
func (b *Loopback) SignIn() (link string, openUntil, expires time.Time) {
	return "http://" + b.listener.Addr().String() + signInPath + "?link=" + b.link, b.openUntil, b.expires
}

// Run serves until ctx or the session ends.
func (b *Loopback) Run(ctx context.Context) error {
	ctx, cancel := context.WithDeadline(ctx, b.expires)
	defer cancel()
	server := &http.Server{
		Handler: b, BaseContext: func(net.Listener) context.Context { return ctx }, ErrorLog: b.proxy.ErrorLog,
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(b.listener) }()
	select {
	case err := <-failed:
		return err
	case <-b.signedOut:
	case <-ctx.Done():
	}
	cancel()
	shutDown(server)
	return nil
}

// ServeHTTP answers the browser.
func (b *Loopback) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	refuse := func(status int, text string) { tellProblem(w, r, b.problem, status, text) }
	switch {
	case !isLoopbackName(hostOf(r.Host)):
		refuse(http.StatusForbidden, "this port accepts only requests addressed to localhost or a loopback address")
	case checkSite(r) != nil:
		refuse(http.StatusForbidden, errCrossSite.Error())
	case r.URL.Path == signInPath && same(r.URL.Query().Get("link"), b.link) && time.Now().Before(b.openUntil):
		setCookie(w, r, b.cookieName(), b.session, b.expires)
		http.Redirect(w, r, "/", http.StatusSeeOther)
	case r.URL.Path == signInPath:
		refuse(http.StatusUnauthorized, "this link is wrong or has expired: start 'crm dashboard --listen' again")
	case !b.signedIn(r) && !isAsset(r):
		refuse(http.StatusUnauthorized, "open the link that 'crm dashboard --listen' has printed")
	case r.URL.Path == sessionPath:
		sendJSON(w, http.StatusOK, sessionInfo{Token: b.session, Expires: b.expires.UTC(), Origins: []string{}})
	case r.URL.Path == signOutPath && r.Method == http.MethodPost:
		setCookie(w, r, b.cookieName(), "", time.Time{})
		refuse(http.StatusOK, "you have signed out, and 'crm dashboard --listen' has exited")
		b.signOut()
	case strings.HasPrefix(r.URL.Path, "/v1/access/"):
		refuse(http.StatusForbidden, "a browser session cannot manage sign-in links, tokens or certificates")
	default:
		clear(w.Header()) // the proxy adds the daemon's headers, and each must appear once
		b.proxy.ServeHTTP(w, r)
	}
}

func (b *Loopback) cookieName() string {
	_, port, _ := net.SplitHostPort(b.listener.Addr().String())
	return "holdfast-" + port
}

func (b *Loopback) signedIn(r *http.Request) bool {
	if text, ok := bearer(r); ok {
		return same(text, b.session)
	}
	cookie, err := r.Cookie(b.cookieName())
	return err == nil && same(cookie.Value, b.session)
}

func same(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func isLoopbackName(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && a.IsLoopback()
}
