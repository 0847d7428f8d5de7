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
	"time"

	"github.com/hashicorp/go-hclog"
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
	backend ExtendedBackend
	catalog *Catalog
	before  baselines
	checked checked
	delayed dampener

	changing chan struct{} // one value for each change on its way
}

// NewServer makes a server that listens nowhere yet.
func NewServer(b Backend, log hclog.Logger) *Server {
	s := &Server{backend: extend(b), catalog: NewCatalog(b.Agents()), changing: make(chan struct{}, maxChanges)}
	s.member = s.kindOfMember
	s.open(b.Self(), s.table(), log)
	return s
}

// service is what the server of a node and that of a witness have in common.
type service struct {
	self  string // whose it is
	log   hclog.Logger
	http  *http.Server
	ended chan struct{} // closed by Shutdown: streams end

	member func(name string) Caller // the kind of caller for a certificate name; nil: no caller has a certificate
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
	if err := s.http.Shutdown(ctx); err != nil {
		return errors.Join(err, s.http.Close())
	}
	return nil
}

// table is the API of a node, with each route's allowed callers.
func (s *Server) table() []route {
	root := []Caller{RootCaller}
	nodes := []Caller{RootCaller, NodeCaller, ObserverCaller} // what runs resources asks its like
	return []route{
		{"GET /v1/status", root, s.answer(s.getStatus)},
		{"GET /v1/state", root, s.answer(s.getState)},
		{"GET /v1/config", root, s.answer(s.getConfig)},
		{"GET /v1/config/versions", root, s.answer(s.getVersions)},
		{"GET /v1/config/versions/{n}", root, s.answer(s.getVersion)},
		{"GET /v1/history", nodes, s.answer(s.getHistory)},
		{"GET /v1/drafts", root, s.answer(s.getDrafts)},
		{"POST /v1/drafts", root, s.answer(s.postDraft)},
		{"GET /v1/report", nodes, s.answer(s.getReport)},
		{"GET /v1/cluster/report", root, s.answer(s.getReports)},
		{"POST /v1/validate", root, s.answer(s.postValidate)},
		{"POST /v1/check", nodes, s.answer(s.postCheck)},
		{"POST /v1/plan", root, s.answer(s.postPlan)},
		{"POST /v1/config", root, s.answer(s.postConfig)},
		{"POST /v1/nodes/{node}/{verb}", root, s.answer(s.postNode)},
		{"POST /v1/resources/{rsc}/{verb}", root, s.answer(s.postResource)},
		{"POST /v1/checks/{rsc}", root, s.answer(s.postTrial)},
		{"GET /v1/virtual-servers", root, s.answer(s.getVirtualServers)},
		{"GET /v1/virtual-servers/{rsc}/local", nodes, s.answer(s.getDirected)},
		{"POST /v1/virtual-servers/{rsc}/{server}/{verb}", root, s.answer(s.postServer)},
		{"GET /v1/ailments", nodes, s.answer(s.getAilments)},
		{"GET /v1/cluster", root, s.answer(s.getCluster)},
		{"GET /v1/cluster/ailments", root, s.answer(s.getAllAilments)},
		{"POST /v1/cluster/token", root, s.answer(s.postToken)},
		{"POST /v1/cluster/leave", root, s.answer(s.postLeave)},
		{"POST /v1/cluster/rekey", root, s.answer(s.postRekey)},
		{"POST /v1/cluster/maintenance", root, s.answer(s.postMaintenance)},
		{"POST /v1/cluster/remove", root, s.answer(s.postRemove)},
		{"POST /v1/cluster/recover", root, s.answer(s.postRecover)},
		{"GET /v1/cluster/backup", root, s.answer(s.getBackup)},
		{"POST /v1/cluster/restore", root, s.answer(s.postRestore)},
		{"GET /v1/fencing/{node}/levels", root, s.answer(s.getFenceLevels)},
		{"POST /v1/fencing/{node}/test", root, s.answer(s.postFenceTest)},
		{"POST /v1/fencing/{node}/cleanup", root, s.answer(s.postFenceCleanup)},
		{"GET /v1/attribute", root, s.answer(s.getAttribute)},
		{"POST /v1/attribute", root, s.answer(s.postAttribute)},
		{"POST /v1/alerts/test", root, s.answer(s.postAlertTest)},
		{"GET /v1/explain", root, s.answer(s.getExplain)},
		{"GET /v1/agents", root, s.answer(s.getAgents)},
		{"GET /v1/agents/{agent}", nodes, s.answer(s.getAgent)},
		{"GET /v1/names", root, s.answer(s.getNames)},
		{"GET /v1/watch", root, s.getWatch},
		{"GET /v1/wait", root, s.getWait},
	}
}

func nowhere(r *http.Request) (any, error) {
	return nil, errorf(NoSuch, "there is no %s %s in this API", r.Method, r.URL.Path)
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
				send(w, http.StatusInternalServerError, errorf(Internal, "the daemon failed on this request: %v; its log has more", p))
			}
		}()
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		h(w, r)
	}
}

func (s *service) fail(w http.ResponseWriter, r *http.Request, err error) {
	e := asError(err)
	if e.Kind == Internal {
		s.log.Warn("a request of the API failed", "request", r.Method+" "+r.URL.Path, "author", author(r.Context()), "error", err)
	}
	send(w, e.Kind.status(), e)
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
	switch err := d.Decode(into); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		if e := asError(err); e.Kind != Internal {
			return e
		}
		return errorf(BadRequest, "the request: %v", err)
	}
	if d.More() {
		return errorf(BadRequest, "the request has more than one JSON value")
	}
	return nil
}
