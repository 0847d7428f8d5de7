package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// refuseOmitted refuses a candidate that leaves a document out, unless the request says that this is
// meant. Whoever posts only the file that they have edited would delete what the others define.
func (s *Server) refuseOmitted(r *http.Request, c *Candidate) error {
	now := s.backend.State().Config
	if c.Force || r.URL.Query().Get("prune") != "" || s.fromReleasedClient(r) || c.Base != now.Version { // the last is stale
		return nil
	}
	var omitted []string
	for _, d := range now.Documents {
		if !slices.ContainsFunc(c.Documents, func(sent state.Document) bool { return sent.Name == d.Name }) {
			omitted = append(omitted, d.Name)
		}
	}
	if len(omitted) == 0 {
		return nil
	}
	return errorf(Unsafe, "the request leaves out %s, so all that is defined there would be stopped and removed; nothing was done: "+
		"send all documents of GET /v1/config, or add ?prune=1 to remove the others", strings.Join(omitted, ", "))
}

// fromReleasedClient recognises the [Client] of the first release. It removes a document by leaving
// it out and knows no "prune"; only root could use it, at the control socket.
func (s *Server) fromReleasedClient(r *http.Request) bool {
	return s.caller(r.Context()) == RootCaller && r.UserAgent() == "Go-http-client/1.1"
}
