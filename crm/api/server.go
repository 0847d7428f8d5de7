package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetops"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// Limits of what a client may ask.
const (
	maxBody       = limits.MaxRequest
	maxWait       = 24 * time.Hour // of one wait
	headerTimeout = 10 * time.Second
	idleTimeout   = 2 * time.Minute
)

// Server answers requests for one daemon.
type Server struct {
	service
	backend ExtendedBackend
	ops     *ops.Service
	errands *fleetops.Errands
	health  health.Reporter
	teller  *Teller
}

// NewServer makes a server that listens nowhere yet.
func NewServer(b Backend, log hclog.Logger) *Server {
	s := &Server{backend: backend.Extend(b), teller: NewTeller(b)}
	s.member, s.rights, s.changed, s.refusals = s.kindOfMember, s.RightsOf, b.Changed, ops.OpenAudit(b, log)
	s.open(b.Self(), s.table(), log)
	s.ops = ops.New(s.backend, log, s.refusals, s.ended)
	s.errands = fleetops.NewErrands(s.ops, askMember)
	return s
}

// RightsOf is what a person may do under the configuration in force, as this node knows it. It needs no quorum, and is cheap.
func (s *Server) RightsOf(p Person) Rights { return s.ops.RightsOf(p) }

// Shutdown ends all listeners and streams and waits for requests under way until ctx ends; then
// it cuts them off. Changes of attributes whose delay is not over are dropped.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.ops.Close()
	s.errands.Close(ctx)
	return s.service.Shutdown(ctx)
}

// service is what the server of a node and that of a witness have in common.
type service struct {
	self  string // whose it is
	log   hclog.Logger
	http  *http.Server
	ended chan struct{} // closed by Shutdown: streams end

	member   func(name string) Caller // the kind of caller for a certificate name; nil: no caller has a certificate
	rights   func(Person) Rights      // what a person may do now
	changed  func() <-chan struct{}   // closed when rights may have changed; nil: they never do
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
	s.http.Protocols = new(http.Protocols)
	s.http.Protocols.SetHTTP1(true)
	s.http.Protocols.SetUnencryptedHTTP2(true) // gRPC on the control socket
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
func (s *service) guard(most int64, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			if p := recover(); p != nil {
				s.log.Error("an API request failed: this is a bug", "request", r.Method+" "+r.URL.Path, "panic", p, "stack", string(debug.Stack()))
				send(w, http.StatusInternalServerError, apitypes.Errorf(Internal, "the daemon failed on this request: %v; see its log for details", p))
			}
		}()
		// The server must keep its own body. Only then does it let a client that still sends read an early answer.
		r = r.WithContext(r.Context())
		r.Body = http.MaxBytesReader(w, r.Body, most)
		h(w, r)
	}
}

func (s *service) fail(w http.ResponseWriter, r *http.Request, err error) {
	e := apitypes.AsError(err)
	s.noteFailure(r, e)
	if e.Kind == Internal {
		s.log.Warn("an API request failed", "request", r.Method+" "+r.URL.Path, "author", author(r.Context()), "error", err)
	}
	send(w, e.Kind.Status(), e)
}

func send(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client may be gone, which is its right
}
