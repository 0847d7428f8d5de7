package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// checkOmitted refuses a candidate that leaves a document out or empties it, unless the request says that
// this is meant. Whoever posts only the file that they have edited, or what a failed download has left,
// would delete what they did not send.
//
// In the first release, root at the control socket removed a document in just this way. That keeps
// working, and the answer has a note.
func (s *Server) checkOmitted(r *http.Request, c *apitypes.Candidate) (notes []string, err error) {
	now := s.backend.State().Config
	if prunes(r, c) || c.Base != now.Version { // the last is stale
		return nil, nil
	}
	var omitted []string
	for _, d := range now.Documents {
		switch at := slices.IndexFunc(c.Documents, func(sent state.Document) bool { return sent.Name == d.Name }); {
		case at < 0:
			omitted = append(omitted, "leaves out "+d.Name)
		case blank(c.Documents[at].Text) && !blank(d.Text):
			omitted = append(omitted, "empties "+d.Name)
		}
	}
	what := "the request " + strings.Join(omitted, ", ")
	switch {
	case len(omitted) == 0:
		return nil, nil
	case s.caller(r.Context()) == RootCaller:
		return []string{what + ", so all that is defined there is stopped and removed; 'crm rollback' brings it back"}, nil
	}
	return nil, apitypes.Errorf(apitypes.Unsafe, "%s, so all that is defined there would be stopped and removed; nothing was done: "+
		"send all documents of GET /v1/config, or add ?prune=1 if this is meant", what)
}

// prunes says whether a request knows that it may remove things.
func prunes(r *http.Request, c *apitypes.Candidate) bool {
	return c.Force || r.URL.Query().Get("prune") != ""
}

// blank says whether a text has nothing but white space and lines of comment.
func blank(text string) bool {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "//") {
			return false
		}
	}
	return true
}

// removedNotes name the resources that a change removes, for a caller who may not have seen its plan.
func removedNotes(change *state.SetConfig) []string {
	gone := slices.DeleteFunc(slices.Clone(change.Ends), func(name string) bool { return state.FindResource(change.Policy, name) != nil })
	if len(gone) == 0 {
		return nil
	}
	return []string{"removed from the configuration: " + strings.Join(gone, ", ")}
}
