package api

import (
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

func (s *Server) status(now time.Time) *apitypes.Status { return s.health.Status(s.backend, now) }

func (s *Server) getStatus(*http.Request) (any, error) { return s.status(time.Now()), nil }
