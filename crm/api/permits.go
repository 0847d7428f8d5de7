package api

import (
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// Permits makes a client like [Server.InProcess] whose calls do nothing. Each returns the refusal
// that the person would get for lack of rights, or else an empty answer. The audit does not record them.
func (s *Server) Permits() *Client {
	mux := http.NewServeMux()
	for _, r := range s.table() {
		r.rationed = false
		mux.HandleFunc(r.pattern, func(w http.ResponseWriter, req *http.Request) {
			if _, err := s.permit(r, req); err != nil {
				e := apitypes.AsError(err)
				send(w, e.Kind.Status(), e)
				return
			}
			send(w, http.StatusOK, struct{}{})
		})
	}
	c := s.InProcess()
	c.http.Transport = inProcess{mux}
	return c
}
