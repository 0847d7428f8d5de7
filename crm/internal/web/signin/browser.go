package signin

import (
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// The paths that are not simply passed on.
const (
	signInPath  = "/ui/sign-in"
	signOutPath = "/ui/sign-out"
	sessionPath = "/ui/session"
	assetsPath  = "/ui/assets/"
)

// bodyTimeout is how long a caller may take to send a request's body.
const bodyTimeout = time.Minute

// protect sets the headers that every answer has, unless its handler knows better.
func protect(h http.Header) {
	for name, value := range protection {
		if h.Get(name) == "" {
			h.Set(name, value)
		}
	}
}

var protection = map[string]string{
	"Content-Security-Policy":      "default-src 'none'; frame-ancestors 'none'",
	"X-Frame-Options":              "DENY",
	"X-Content-Type-Options":       "nosniff",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Referrer-Policy":              "same-origin",
	"Cache-Control":                "no-store",
}

// limitBody keeps a caller from holding a request back until its credential is void. The
// server lifts the deadline when the body has been read.
func limitBody(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout)) // fails only on a closed connection
	}
}

var (
	crossOrigin  = http.NewCrossOriginProtection()
	errCrossSite = errors.New("this request comes from another site")
)

// checkSite refuses what another site has a browser send, since the browser adds cookie and
// certificate by itself. Following a link to a page is the one exception.
func checkSite(r *http.Request) error {
	if crossOrigin.Check(r) != nil {
		return errCrossSite
	}
	site := r.Header.Get("Sec-Fetch-Site")
	if (site == "cross-site" || site == "same-site") && (r.Header.Get("Sec-Fetch-Dest") != "document" || isAPI(r) || r.URL.Path == sessionPath) {
		return errCrossSite
	}
	return nil
}

// allowAnyOrigin is for requests that carry their own secret. Browsers do not accept "*"
// for a request with cookies or certificates.
func allowAnyOrigin(w http.ResponseWriter) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	w.Header().Set("Access-Control-Expose-Headers", "*")
}

func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
}

func answerPreflight(w http.ResponseWriter) {
	allowAnyOrigin(w)
	w.Header().Set("Access-Control-Allow-Methods", "GET, POST")
	w.Header().Set("Access-Control-Allow-Headers", "Authorization, *") // "*" does not cover Authorization
	w.Header().Set("Access-Control-Max-Age", "7200")
	w.WriteHeader(http.StatusNoContent)
}

func isAPI(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/v1/") }

func wantsJSON(r *http.Request) bool { return isAPI(r) || r.URL.Path == sessionPath }

// problemPage writes a page that says why somebody is not signed in.
type problemPage = func(w http.ResponseWriter, r *http.Request, status int, text string)

// tellProblem answers programs with an error of the API, and people with a page.
func tellProblem(w http.ResponseWriter, r *http.Request, page problemPage, status int, text string) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="holdfast"`)
	}
	if !wantsJSON(r) {
		page(w, r, status, text)
		return
	}
	kind := api.Privilege
	if status >= http.StatusInternalServerError {
		kind = api.Unavailable
	}
	sendJSON(w, status, &api.Error{Kind: kind, Message: text})
}

func sendJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client may be gone
}

// setCookie deletes the cookie if expires has passed. It is Lax, because a link may be opened
// from a chat or a mail, and a Strict cookie would be missing after the redirect.
func setCookie(w http.ResponseWriter, r *http.Request, name, value string, expires time.Time) {
	age := int(time.Until(expires) / time.Second) // not Expires: the browser's clock may differ
	if age <= 0 {
		age = -1
	}
	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: age, Secure: r.TLS != nil, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// isAsset says whether a request is for a public file, such as the style of the sign-in page.
func isAsset(r *http.Request) bool {
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && strings.HasPrefix(path.Clean(r.URL.Path), assetsPath) && path.Clean(r.URL.Path) == r.URL.Path
}
