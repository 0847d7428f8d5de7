package api

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// deferred says what is owed after a change of the configuration, if the change has a part in that.
func (s *Server) deferred(from, to *state.State, changes []config.Change, now time.Time) []string {
	after, err := s.decide(to, now)
	if err != nil {
		return nil // the plan says why
	}
	actions := health.Owed(to, after)
	if len(actions) == 0 {
		return nil
	}
	older, changed := map[string]bool{}, map[string]bool{}
	if before, err := s.decide(from, now); err == nil {
		for _, a := range health.Owed(from, before) {
			older[a.ID] = true
		}
	}
	for _, c := range changes {
		changed[c.ID] = true
	}
	if !slices.ContainsFunc(actions, func(a policy.Action) bool { return !older[a.ID] || changed[state.BaseName(a.Resource)] }) {
		return nil
	}
	return []string{"Waits: " + health.OwedText(actions)}
}
