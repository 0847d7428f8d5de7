package api

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A new server with a wrong way back passes its checks, and is named as silent only after some seconds. Whoever
// replaces servers may have drained the old ones by then.

// leavesUnproven asks the director whether a setting takes out the last server that has answered clients. That is
// refused if clients wait at the others. If those have had none, and need a route to them, there is a note.
func (s *Server) leavesUnproven(ctx context.Context, before, after lb.View, set *state.SetServer, service balance.Service) (note string, refusal error) {
	var left []string
	for _, server := range lb.InRotation(after.Status(set.Resource, service)) {
		left = append(left, server.Name)
	}
	director := before.Director(set.Resource)
	if director == "" || len(left) == 0 || slices.Contains(left, set.Server) {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, directorLimit)
	defer cancel()
	counted, err := s.backend.Directed(ctx, director, set.Resource, before.State.Index)
	if err != nil { // that shows when the setting is not confirmed
		return "", nil
	}
	proven, waiting := false, 0
	for _, server := range counted.Servers {
		switch {
		case server.Name == set.Server:
			proven = server.Answered && server.InRotation
		case !slices.Contains(left, server.Name):
		case server.Answered:
			return "", nil
		default:
			waiting += server.Connections
		}
	}
	switch {
	case proven && waiting > 0:
		return "", apitypes.Errorf(apitypes.Unsafe, "%s is the last server of %s that answers clients: those that went to %s have had no answer; -F takes it out all the same", set.Server, set.Resource, plain.Few(left, 4))
	case proven && service.Adopts():
		return "no client has gone to " + plain.Few(left, 4) + " lately, and checks do not test the way back: try it from a client now", nil
	}
	return "", nil
}
