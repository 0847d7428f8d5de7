package signin

import (
	"context"
	"crypto"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/handover"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Cluster is what the server asks of its daemon. The methods are those of [api.Backend], and IsNode.
type Cluster interface {
	State() *state.State
	Changed() <-chan struct{}
	Cluster() api.Cluster
	Sync(context.Context) error
	Propose(context.Context, state.Command) (state.Outcome, error)
	// IsNode says whether a certificate hash is that of another member, and not of a witness.
	IsNode(certHash []byte) bool
}

// Config is what a Server needs.
type Config struct {
	Identity   *identity.Identity
	Cluster    Cluster
	SiteDir    string // where a site may put its own certificate and key
	MakersFile string // where the local accounts that have sessions are kept
	// ObtainedFile is where an observer keeps the certificates that another node has signed for it.
	ObtainedFile string

	API   http.Handler // answers below /v1/
	Pages http.Handler // answers the rest, also without a person
	// Problem writes a page that says why somebody is not signed in.
	Problem func(w http.ResponseWriter, r *http.Request, status int, text string)
	// Refused audits a refused request.
	Refused func(who, request, why string)
	Log     hclog.Logger
}

// Server authenticates people, and makes their credentials.
type Server struct {
	cfg       Config
	cluster   string     // the start of its id
	self      []byte     // this node's certificate hash
	authority *authority // nil on an observer, which has obtained its certificates
	obtained  obtainedCertificates
	made      serverCertificates
	site      site
	open      openRequests
	signOuts  signOuts
	usages    usages
	makers    *makers
	conns     *handover.Listener
}

var _ api.Issuer = (*Server)(nil)

// ErrNoAuthority refuses what only a node with the key of the cluster's authority can do.
var ErrNoAuthority = &api.Error{Kind: api.NotApplicable, Message: "this node is an observer, and does not have the key of the cluster CA: use a node that is not an observer"}

// New serves nobody yet.
func New(cfg Config) (_ *Server, err error) {
	s := &Server{
		cfg: cfg, cluster: cfg.Identity.ClusterID()[:8], self: cfg.Identity.CertHash(),
		made: serverCertificates{byHost: map[string]madeCertificate{}}, site: site{dir: cfg.SiteDir, log: cfg.Log},
		makers: openMakers(cfg.MakersFile, cfg.Log), conns: handover.New(), usages: usages{all: map[string]usage{}},
	}
	if cfg.Identity.CanAdmit() {
		s.authority, err = newAuthority(cfg.Identity)
	} else {
		err = s.obtained.open(cfg)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Authority implements [api.Issuer].
func (s *Server) Authority() ([]byte, error) {
	if s.authority == nil {
		return nil, ErrNoAuthority
	}
	return s.authority.certificateFor(s.hosts())
}

// SignCertificate implements [api.Issuer].
func (s *Server) SignCertificate(name string, key crypto.PublicKey, expires time.Time) ([]byte, error) {
	if s.authority == nil {
		return nil, ErrNoAuthority
	}
	der, err := s.authority.signClient(name, key, expires)
	return certificatePEM(der), err
}

// SignLink implements [api.Issuer].
func (s *Server) SignLink(p api.Person, c api.Credential) (string, error) {
	t, err := s.newLink(p, c, time.Now().Add(api.LinkLifetime))
	if err != nil {
		return "", err
	}
	return signInPath + "?link=" + t.String(), nil
}

// SignSession implements [api.Issuer].
func (s *Server) SignSession(p api.Person, c api.Credential) (string, error) {
	t, err := s.newLink(p, c, time.Time{})
	if err == nil {
		t, err = s.countersign(t)
	}
	if err != nil {
		return "", err
	}
	return t.String(), nil
}

// ServeHTTP answers one request of a person.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	limitBody(w, r)
	_, hasBearer := bearer(r)
	exchange := r.Method == http.MethodPost && r.URL.Path == sessionPath
	switch {
	case s.cfg.Cluster.State().Config.Cluster.NoRemoteAccess: // the connection is older than that
		w.Header().Set("Connection", "close")
		s.problem(w, r, http.StatusForbidden, "the cluster block has remote-access = false")
		return
	case isPreflight(r):
		answerPreflight(w)
		return
	case hasBearer || exchange:
		allowAnyOrigin(w)
	default:
		if err := checkSite(r); err != nil {
			s.refuse(w, r, http.StatusForbidden, err)
			return
		}
	}
	switch {
	case exchange:
		s.exchangeLink(w, r)
	case r.URL.Path == signInPath:
		s.signIn(w, r)
	case isAsset(r):
		s.cfg.Pages.ServeHTTP(w, r)
	default:
		s.admit(w, r)
	}
}

// admit passes a request on in the name of its caller.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) {
	c, err := s.authenticateFresh(r)
	switch {
	case errors.Is(err, errNoCredential) && !wantsJSON(r):
		s.cfg.Pages.ServeHTTP(w, r)
	case err != nil:
		s.refuse(w, r, http.StatusUnauthorized, err)
	case r.URL.Path == sessionPath:
		s.tellSession(w, r, c)
	case r.URL.Path == signOutPath && r.Method == http.MethodPost:
		s.signOut(w, r, c)
	default:
		ctx, done := s.open.add(w, r, c)
		defer done()
		ctx = etcd.WithRecheck(ctx, func() bool { return s.stillCounts(c) })
		r = r.WithContext(api.WithCredential(api.WithPerson(ctx, c.person), c.credential))
		if isAPI(r) {
			s.cfg.API.ServeHTTP(w, r)
		} else {
			s.cfg.Pages.ServeHTTP(w, r)
		}
	}
}

// refuse answers and audits a request. One without any credential is not audited: it has
// tried nothing.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, err error) {
	if !errors.Is(err, errNoCredential) {
		who := "somebody"
		if known, ok := errors.AsType[*refusal](err); ok && known.who != "" {
			who = known.who
		}
		s.cfg.Refused(who+" at "+hostOf(r.RemoteAddr), r.Method+" "+r.URL.EscapedPath(), err.Error())
	}
	s.problem(w, r, status, err.Error())
}

func (s *Server) problem(w http.ResponseWriter, r *http.Request, status int, text string) {
	if etcd.Wants(r) {
		etcd.Refuse(w, r, grpcstatus.Error(codes.Unauthenticated, text))
		return
	}
	tellProblem(w, r, s.cfg.Problem, status, text)
}
