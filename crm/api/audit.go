package api

import (
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/audit"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
)

// Refused puts a try into this node's audit, and into its log. It may be called at any rate.
func (s *service) Refused(who, what, why string) {
	s.refusals.Note(Refusal{At: time.Now(), Node: s.self, Who: who, What: what, Why: why})
}

// Audit returns the node's audit trail, for the servers of other protocols.
func (s *Server) Audit() *audit.Trail { return s.ops.Trail }

// noteFailure records a request that lacked a right, and a change that was not accepted.
func (s *service) noteFailure(r *http.Request, e *Error) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	why := e.Message
	if e.Code == grant.Lacking {
		why = e.Findings[0].Text // without the advice
	}
	switch {
	case e.Kind == Privilege:
	case r.Method == http.MethodGet, r.Pattern == "/", dryRun(r), asksOnly(path), path == "attribute": // agents set attributes all day
		return
	case e.Kind == Unknown, e.Kind == Timeout: // it may have been carried out
		return
	case !strings.HasPrefix(path, "nodes/") && !strings.HasPrefix(path, "resources/"):
		why = "failed: " + string(e.Kind) // the message may quote a password, and all who may look read the audit
	}
	s.Refused(author(r.Context()), r.Method+" "+r.URL.Path, why)
}
