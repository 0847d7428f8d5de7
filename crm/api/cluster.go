package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Bounds of a join token's life.
const (
	defaultTokenTTL = time.Hour
	maxTokenTTL     = 30 * 24 * time.Hour
)

func (s *Server) getCluster(*http.Request) (any, error) {
	c := s.backend.Cluster()
	return &c, nil
}

func (s *Server) postToken(r *http.Request) (any, error) {
	var req apitypes.TokenRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	ttl := time.Duration(req.TTL) * time.Second
	if req.TTL == 0 {
		ttl = defaultTokenTTL
	}
	if ttl <= 0 || ttl > maxTokenTTL {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a token lives between a second and 30 days, not %v", ttl)
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeLimit)
	defer cancel()
	token, expires, err := s.backend.CreateToken(ctx, ttl)
	if err != nil {
		return nil, err
	}
	s.log.Info("a join token was made", "author", author(r.Context()), "expires", expires)
	return &apitypes.Token{Token: token, Expires: expires.UTC(), Command: "echo " + token + " | crm cluster join -"}, nil
}

// postLeave drains this node and takes it out of the cluster. The answer comes
// when it is out; the daemon ends after that. With force it also ends without a
// majority that lets it go.
func (s *Server) postLeave(r *http.Request) (any, error) {
	self, leave := s.backend.Self(), s.backend.Leave
	notes := s.stillNamed(self)
	if r.URL.Query().Get("force") != "" {
		leave, notes = s.backend.GiveUp, nil // of the configuration of the others nothing is known
	} else if why := s.strandedByLeaving(r.Context(), self); why != "" {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (to leave all the same, first: crm node standby -F %s)", why, self)
	}
	if err := leave(r.Context()); err != nil {
		return nil, err
	}
	s.log.Info("this node left the cluster", "author", author(r.Context()))
	return &apitypes.Change{Changed: true, Text: "node " + self + " left the cluster", Object: self, Notes: notes}, nil
}

// strandedByLeaving names what runs on a node and could start on none of those that would take over.
func (s *Server) strandedByLeaving(ctx context.Context, node string) string {
	standby := true
	f, err := s.forecast(s.backend.State(), state.Command{SetNode: &state.SetNode{Node: node, Standby: &standby}}, time.Now())
	if err != nil || !s.backend.Cluster().Quorum {
		return ""
	}
	why, _ := s.unstartable(ctx, f.to, f.before.Plan.Current, f.after.Plan.Placement, f.after.Plan.Actions, f.now)
	return cmp.Or(why, strings.Join(failedTests(f.to, f.moves), "; "))
}

// postRekey gives this node new keys.
func (s *Server) postRekey(r *http.Request) (any, error) {
	if err := s.backend.Rekey(r.Context()); err != nil {
		return nil, err
	}
	s.log.Info("this node has new keys", "author", author(r.Context()))
	return &apitypes.Change{Changed: true, Text: "node " + s.backend.Self() + " has new keys", Object: s.backend.Self()}, nil
}

func (s *Server) postRemove(r *http.Request) (any, error) {
	var req apitypes.RemoveRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	if req.Node == s.backend.Self() {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "this is node %s itself: 'crm cluster leave'", req.Node)
	}
	known := false
	for _, m := range s.backend.Cluster().Members {
		known = known || m.Name == req.Node
	}
	if n := s.backend.State().Nodes[req.Node]; n != nil {
		known = true
		if n.Phase != state.PhaseDown {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s is not down (%s): run 'crm cluster leave' there, or 'crm node fence %s' if it does not answer, or 'crm node confirm-off %[1]s' once you have switched it off", req.Node, n.Phase, req.Node)
		}
	}
	if !known {
		if slices.Contains(s.knownNodes(), req.Node) {
			return nil, apitypes.Errorf(apitypes.NoSuch, "%s", health.NotJoined(req.Node))
		}
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s", req.Node)
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeLimit)
	defer cancel()
	if err := s.backend.RemoveMember(ctx, req.Node); err != nil {
		return nil, err
	}
	return &apitypes.Change{Changed: true, Text: "node " + req.Node + " is no member any more", Object: req.Node, Notes: s.stillNamed(req.Node)}, nil
}
