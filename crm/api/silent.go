package api

import (
	"context"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/fencing"
)

// A person may say that a machine is off, and what ran there starts elsewhere. Invariant: a
// machine that answers is on, whatever the operator says. Heartbeats alone do not show it:
// a member that has removed this node sends it none, and a daemon may have ended where its
// services go on.

// allSilent refuses to recover while one of the others answers. There is no way to insist.
func (s *Server) allSilent(ctx context.Context, others []string) error {
	found := make([]string, len(others))
	var asked sync.WaitGroup
	for i, name := range others {
		asked.Go(func() {
			if how := s.backend.ProbeHost(ctx, name); how != "" {
				found[i] = name + " is on: " + how + ". "
			}
		})
	}
	asked.Wait()
	text := strings.Join(found, "")
	if text == "" {
		return nil
	}
	if a := s.backend.Cluster().Alone; a.Refused() {
		return apitypes.Errorf(apitypes.Unsafe, "%sNothing was recovered; %s", text, a)
	}
	return apitypes.Errorf(apitypes.Unsafe, "%sNothing was recovered: switch off what is on, or find out why this node has no majority with it", text)
}

// silent refuses a person's word that one node is off while it answers, unless the person
// insists twice, as with a heartbeat (see [fencing.CheckManual]): another machine may have taken
// its address.
func (s *Server) silent(ctx context.Context, name string, word fencing.ManualConfirm) error {
	if word.Forced >= 2 {
		return nil
	}
	if how := s.backend.ProbeHost(ctx, name); how != "" {
		return apitypes.Errorf(apitypes.Unsafe, "%s is on: %s; switch it off first, or start its daemon, which tells the cluster that it has booted; insist twice (--insist --insist) if that can not be its own answer", name, how)
	}
	return nil
}
