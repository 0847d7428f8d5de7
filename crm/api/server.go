package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// Limits of what a client may ask.
const (
	maxBody       = 8 << 20          // bytes of a request: a configuration of thousands of resources
	changeLimit   = 20 * time.Second // a change is in the log by then, or the answer is that nobody knows
	maxWait       = 24 * time.Hour   // of one wait
	headerTimeout = 10 * time.Second
	idleTimeout   = 2 * time.Minute
)

// Server answers requests for one daemon.
type Server struct {
	service
	backend      backend.Extended
	catalog      *backend.Catalog
	before       baselines
	checked      checked
	movesChecked checked // the same for the nodes to which it moves resources
	health       health.Reporter
	delayed      dampener
	teller       *Teller

	acls compiledACLs

	changing chan struct{} // one value for each change on its way
}

// NewServer makes a server that listens nowhere yet.
func NewServer(b backend.Backend, log hclog.Logger) *Server {
	s := &Server{backend: backend.Extend(b), catalog: backend.NewCatalog(b.Agents()), teller: NewTeller(b), changing: make(chan struct{}, maxChanges)}
	s.member, s.rights, s.changed = s.kindOfMember, s.RightsOf, b.Changed
	s.refusals = openRefusals(b, log)
	s.open(b.Self(), s.table(), log)
	return s
}

// service is what the server of a node and that of a witness have in common.
type service struct {
	self  string // whose it is
	log   hclog.Logger
	http  *http.Server
	ended chan struct{} // closed by Shutdown: streams end

	member   func(name string) Caller              // the kind of caller for a certificate name; nil: no caller has a certificate
	rights   func(apitypes.Person) apitypes.Rights // what a person may do now
	changed  func() <-chan struct{}                // closed when rights may have changed; nil: they never do
	refusals *refusals.Book
	rations  rations
	accounts accounts.Names
	pages    http.Handler // for paths outside /v1; nil: there are none
}

func (s *service) open(self string, table []route, log hclog.Logger) {
	s.self, s.log, s.ended = self, log, make(chan struct{})
	s.http = &http.Server{
		Handler:           s.mux(table),
		ConnContext:       s.withAuthor,
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	s.http.RegisterOnShutdown(func() { close(s.ended) })
}

// Serve answers on a listener until Shutdown. It may be called for several.
func (s *service) Serve(l net.Listener) error {
	if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("the API on %s: %w", l.Addr(), err)
	}
	return nil
}

// Shutdown ends all listeners and streams and waits for requests under way
// until ctx ends; then it cuts them off.
func (s *service) Shutdown(ctx context.Context) error {
	defer s.refusals.Close()
	if err := s.http.Shutdown(ctx); err != nil {
		return errors.Join(err, s.http.Close())
	}
	return nil
}

// table is the API of a node, with who may use each route.
func (s *Server) table() []route {
	look, operate, configure, all := access{role: apitypes.RoleLook}, access{role: apitypes.RoleOperate}, access{role: apitypes.RoleConfigure}, access{role: apitypes.RoleAll}
	return []route{
		{"GET /v1/whoami", access{anybody: true}, s.answer(s.getWhoami)},
		{"GET /v1/access", look, s.answer(s.getAccess)},
		{"GET /v1/refusals", look.orMember(), s.answer(s.getRefusals)},
		{"GET /v1/cluster/refusals", look, s.answer(s.getAllRefusals)},
		{"GET /v1/status", look, s.answer(s.getStatus)},
		{"GET /v1/state", configure.by(stateNeed), s.answer(s.getStateAsAllowed)},
		{"GET /v1/config", configure, s.answer(s.getConfig)},
		{"GET /v1/config/versions", look, s.answer(s.getVersions)},
		{"GET /v1/config/versions/{n}", configure, s.answer(s.getVersion)},
		{"GET /v1/history", look.orMember().by(historyNeed), s.answer(s.getHistory)},
		{"GET /v1/drafts", configure, s.answer(s.getDrafts)},
		{"POST /v1/drafts", configure, s.answer(s.postDraft)},
		{"GET /v1/report", configure.orMember(), s.answer(s.getReport)},
		{"GET /v1/cluster/report", configure, s.answer(s.getReports)},
		{"POST /v1/validate", configure.withDryRun(), s.answer(s.postValidate)},
		{"POST /v1/check", configure.orMember(), s.answer(s.postCheck)},
		{"POST /v1/plan", configure.withDryRun().by(planNeed), s.answer(s.postPlan)},
		{"POST /v1/config", configure.by(s.configNeed), s.answer(s.postConfig)},
		{"POST /v1/nodes/{node}/{verb}", operate.withDryRun().by(nodeNeed), s.answer(s.postNode)},
		{"POST /v1/resources/{rsc}/{verb}", operate.withDryRun().by(s.resourceNeed), s.answer(s.postResource)},
		{"POST /v1/checks/{rsc}", operate.by(namedNeed), s.answer(s.postTrial)},
		{"GET /v1/virtual-servers", look, s.answer(s.getVirtualServers)},
		{"GET /v1/virtual-servers/{rsc}/local", look.orMember(), s.answer(s.getDirected)},
		{"POST /v1/virtual-servers/{rsc}/{server}/{verb}", operate.withDryRun().by(namedNeed), s.answer(s.inTurn(s.postServer))},
		{"GET /v1/ailments", look.orMember(), s.answer(s.getAilments)},
		{"GET /v1/cluster", look, s.answer(s.getCluster)},
		{"GET /v1/cluster/ailments", look, s.answer(s.getAllAilments)},
		{"POST /v1/cluster/token", all, s.answer(s.postToken)},
		{"POST /v1/cluster/leave", all, s.answer(s.postLeave)},
		{"POST /v1/cluster/rekey", all, s.answer(s.postRekey)},
		{"POST /v1/cluster/maintenance", operate.withDryRun().by(maintenanceNeed), s.answer(s.postMaintenance)},
		{"POST /v1/cluster/remove", all, s.answer(s.postRemove)},
		{"POST /v1/cluster/recover", all.withDryRun(), s.answer(s.postRecover)},
		{"GET /v1/cluster/backup", all, s.answer(s.getBackup)},
		{"POST /v1/cluster/restore", all.withDryRun(), s.answer(s.postRestore)},
		{"GET /v1/fencing/{node}/levels", operate, s.answer(s.getFenceLevels)},
		{"POST /v1/fencing/{node}/test", operate, s.answer(s.postFenceTest)},
		{"POST /v1/fencing/{node}/cleanup", operate.withDryRun(), s.answer(s.postFenceCleanup)},
		{"GET /v1/attribute", look, s.answer(s.getAttribute)},
		{"POST /v1/attribute", configure.withDryRun(), s.answer(s.postAttribute)},
		{"POST /v1/alerts/test", operate, s.answer(s.postAlertTest)},
		{"GET /v1/explain", look, s.answer(s.getExplain)},
		{"GET /v1/agents", look, s.answer(s.getAgents)},
		{"GET /v1/agents/{agent}", look.orMember().by(agentNeed), s.answer(s.getAgent)},
		{"GET /v1/access/authority", access{anybody: true}, s.answer(s.getAuthority)},
		{"POST /v1/access/link", look.rarely(), s.answer(s.postLink)},
		{"POST /v1/access/sign-out", look.rarely(), s.answer(s.postSignOut)},
		{"GET /v1/access/certificates", all, s.answer(s.getCertificates)},
		{"POST /v1/access/certificates", all, s.answer(s.postCertificate)},
		{"POST /v1/access/revoke", all, s.answer(s.postRevoke)},
		{"GET /v1/names", look, s.answer(s.getNames)},
		{"GET /v1/watch", look, s.getWatch},
		{"GET /v1/openapi.json", access{anybody: true}, getOpenAPI},
		{"GET /v1/events", look, s.getEvents},
		{"GET /v1/wait", look, s.getWait},
	}
}

// Pages has h answer the paths outside /v1, with the caller's [Person] in the context. Call
// it before Serve.
func (s *Server) Pages(h http.Handler) { s.pages = h }

// elsewhere answers what no route matches.
func (s *service) elsewhere(w http.ResponseWriter, r *http.Request) {
	if s.pages != nil && !strings.HasPrefix(r.URL.Path+"/", "/v1/") {
		s.pages.ServeHTTP(w, r)
		return
	}
	s.answer(nowhere)(w, r)
}

// handler answers one request with a value to send as JSON.
type handler func(*http.Request) (any, error)

// answer turns a handler into one that speaks HTTP.
func (s *service) answer(h handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		value, err := h(r)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		send(w, http.StatusOK, value)
	}
}

// guard bounds a request and turns a panic into an answer.
func (s *service) guard(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			if p := recover(); p != nil {
				s.log.Error("a request of the API failed: this is a bug", "request", r.Method+" "+r.URL.Path, "panic", p, "stack", string(debug.Stack()))
				send(w, http.StatusInternalServerError, apitypes.Errorf(apitypes.Internal, "the daemon failed on this request: %v; its log has more", p))
			}
		}()
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		h(w, r)
	}
}

func (s *service) fail(w http.ResponseWriter, r *http.Request, err error) {
	e := apitypes.AsError(err)
	s.noteFailure(r, e)
	if e.Kind == apitypes.Internal {
		s.log.Warn("a request of the API failed", "request", r.Method+" "+r.URL.Path, "author", author(r.Context()), "error", err)
	}
	send(w, e.Kind.Status(), e)
}

func send(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client may be gone, which is its right
}

// decode reads a request's JSON strictly. An empty body is the zero value.
func decode(r *http.Request, into any) error {
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	var wrong *json.UnmarshalTypeError
	switch err := d.Decode(into); {
	case errors.Is(err, io.EOF):
		return nil
	case errors.As(err, &wrong):
		return wrongType(wrong)
	case err != nil:
		if e := apitypes.AsError(err); e.Kind != apitypes.Internal {
			return e
		}
		return apitypes.Errorf(apitypes.BadRequest, "the request: %v", err)
	}
	if d.More() {
		return apitypes.Errorf(apitypes.BadRequest, "the request has more than one JSON value")
	}
	return nil
}
