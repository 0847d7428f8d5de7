package signin

import (
	"context"
	"crypto"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Cluster is what the door asks of its daemon. The methods are those of [api.Backend], and IsNode.
type Cluster interface {
	State() *state.State
	Changed() <-chan struct{}
	Cluster() api.Cluster
	Sync(context.Context) error
	Propose(context.Context, state.Command) (state.Outcome, error)
	// IsNode says whether a certificate hash is that of another member, and not of a witness.
	IsNode(certHash []byte) bool
}

// Config is what a Door needs.
type Config struct {
	Identity *identity.Identity
	Cluster  Cluster
	SiteDir  string // where a site may put its own certificate and key

	API   http.Handler // answers below /v1/
	Pages http.Handler // answers the rest, also without a person
	// Problem writes a page that says why somebody is not signed in.
	Problem func(w http.ResponseWriter, r *http.Request, status int, text string)
	// Refused audits a refused request.
	Refused func(who, request, why string)
	Log     hclog.Logger
}

// Door authenticates people, and makes their credentials.
type Door struct {
	cfg       Config
	cluster   string // the start of its id
	self      []byte // this node's certificate hash
	authority *authority
	made      serverCertificates
	site      site
	open      openRequests
	signOuts  signOuts
	conns     *handover
}

var _ api.Issuer = (*Door)(nil)

// New fails on a node without the key of the cluster's authority.
func New(cfg Config) (*Door, error) {
	a, err := newAuthority(cfg.Identity)
	if err != nil {
		return nil, err
	}
	return &Door{
		cfg: cfg, cluster: cfg.Identity.ClusterID()[:8], self: cfg.Identity.CertHash(), authority: a,
		made: serverCertificates{byHost: map[string]madeCertificate{}}, site: site{dir: cfg.SiteDir, log: cfg.Log},
		conns: newHandover(),
	}, nil
}

// Authority implements [api.Issuer].
func (d *Door) Authority() ([]byte, error) { return d.authority.certificateFor(d.hosts()) }

// SignCertificate implements [api.Issuer].
func (d *Door) SignCertificate(name string, key crypto.PublicKey, expires time.Time) ([]byte, error) {
	der, err := d.authority.signClient(name, key, expires)
	return certificatePEM(der), err
}

// SignLink implements [api.Issuer].
func (d *Door) SignLink(p api.Person, c api.Credential) (string, error) {
	t, err := d.newLink(p, c, time.Now().Add(api.LinkLifetime))
	if err != nil {
		return "", err
	}
	return signInPath + "?link=" + t.String(), nil
}

// SignSession implements [api.Issuer].
func (d *Door) SignSession(p api.Person, c api.Credential) (string, error) {
	t, err := d.newLink(p, c, time.Time{})
	if err == nil {
		t, err = d.countersign(t)
	}
	if err != nil {
		return "", err
	}
	return t.String(), nil
}

// ServeHTTP answers one request of a person.
func (d *Door) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	limitBody(w, r)
	_, hasBearer := bearer(r)
	exchange := r.Method == http.MethodPost && r.URL.Path == sessionPath
	switch {
	case d.cfg.Cluster.State().Config.Cluster.NoRemoteAccess: // the connection is older than that
		w.Header().Set("Connection", "close")
		d.problem(w, r, http.StatusForbidden, "the cluster block has remote-access = false")
		return
	case isPreflight(r):
		answerPreflight(w)
		return
	case hasBearer || exchange:
		allowAnyOrigin(w)
	default:
		if err := checkSite(r); err != nil {
			d.refuse(w, r, http.StatusForbidden, err)
			return
		}
	}
	switch {
	case exchange:
		d.exchangeLink(w, r)
	case r.URL.Path == signInPath:
		d.signIn(w, r)
	case isAsset(r):
		d.cfg.Pages.ServeHTTP(w, r)
	default:
		d.admit(w, r)
	}
}

// admit passes a request on in the name of its caller.
func (d *Door) admit(w http.ResponseWriter, r *http.Request) {
	c, err := d.authenticate(r)
	switch {
	case errors.Is(err, errNoCredential) && !wantsJSON(r):
		d.cfg.Pages.ServeHTTP(w, r)
	case err != nil:
		d.refuse(w, r, http.StatusUnauthorized, err)
	case r.URL.Path == sessionPath:
		d.tellSession(w, r, c)
	case r.URL.Path == signOutPath && r.Method == http.MethodPost:
		d.signOut(w, r, c)
	default:
		ctx, done := d.open.add(w, r, c)
		defer done()
		r = r.WithContext(api.WithCredential(api.WithPerson(ctx, c.person), c.credential))
		if isAPI(r) {
			d.cfg.API.ServeHTTP(w, r)
		} else {
			d.cfg.Pages.ServeHTTP(w, r)
		}
	}
}

// refuse answers and audits a request. One without any credential is not audited: it has
// tried nothing.
func (d *Door) refuse(w http.ResponseWriter, r *http.Request, status int, err error) {
	if !errors.Is(err, errNoCredential) {
		who := "somebody"
		if known, ok := errors.AsType[*refusal](err); ok && known.who != "" {
			who = known.who
		}
		d.cfg.Refused(who+" at "+hostOf(r.RemoteAddr), r.Method+" "+r.URL.EscapedPath(), err.Error())
	}
	d.problem(w, r, status, err.Error())
}

func (d *Door) problem(w http.ResponseWriter, r *http.Request, status int, text string) {
	tellProblem(w, r, d.cfg.Problem, status, text)
}
