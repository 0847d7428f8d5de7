package api

import "net/http"

// getState is the replicated state as it is, for debugging.
func (s *Server) getState(*http.Request) (any, error) { return s.backend.State(), nil }
