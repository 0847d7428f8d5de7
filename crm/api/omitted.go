package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// checkOmitted refuses a candidate that leaves a document out, unless the request says that this is
// meant. Whoever posts only the file that they have edited would delete what the others define.
//
// In the first release, root at the control socket removed a document in just this way. That keeps
// working, and the answer has a note.
func (s *Server) checkOmitted(r *http.Request, c *Candidate) (notes []string, err error) {
	now := s.backend.State().Config
	if c.Force || r.URL.Query().Get("prune") != "" || c.Base != now.Version { // the last is stale
		return nil, nil
	}
	var omitted []string
	for _, d := range now.Documents {
		if !slices.ContainsFunc(c.Documents, func(sent state.Document) bool { return sent.Name == d.Name }) {
			omitted = append(omitted, d.Name)
		}
	}
	leavesOut := "the request leaves out " + strings.Join(omitted, ", ")
	switch {
	case len(omitted) == 0:
		return nil, nil
	case s.caller(r.Context()) == RootCaller:
		return []string{leavesOut + ", so all that is defined there is stopped and removed; 'crm rollback' brings it back"}, nil
	}
	return nil, errorf(Unsafe, "%s, so all that is defined there would be stopped and removed; nothing was done: "+
		"send all documents of GET /v1/config, or add ?prune=1 to remove the others", leavesOut)
}
