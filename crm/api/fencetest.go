package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// testLimit is how long a test of fencing waits for answers: a device that is
// away uses up the time of each question.
const testLimit = 5 * time.Minute

func (s *Server) getFenceLevels(r *http.Request) (any, error) {
	node := r.PathValue("node")
	if _, err := s.node(node); err != nil {
		return nil, err
	}
	levels := s.backend.FenceLevels(r.Context(), node)
	return &levels, nil
}

// postFenceTest has every other member ask its devices, and waits for their
// answers. A member that is lost meanwhile is not waited for.
func (s *Server) postFenceTest(r *http.Request) (any, error) {
	node := r.PathValue("node")
	if _, err := s.node(node); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), testLimit)
	defer cancel()
	cmd := state.Command{By: author(r.Context()), TestFencing: &state.TestFencing{Target: node}}
	change, err := s.propose(ctx, cmd, node, "fencing of "+node+" is tested")
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("t%d", change.Index)
	for {
		changed := s.backend.Changed()
		st := s.backend.State()
		i := slices.IndexFunc(st.FenceTests, func(t state.FenceTest) bool { return t.ID == id })
		if i < 0 {
			return nil, apitypes.Errorf(apitypes.Stale, "the test of %s gave way to newer ones: test it again", node)
		}
		test := st.FenceTests[i]
		if !health.AwaitsAnswers(st, test) || ctx.Err() != nil {
			return health.FenceTest(test), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-s.ended:
			return nil, apitypes.Errorf(apitypes.Unavailable, "the daemon ends: test it again")
		}
	}
}

// postFenceCleanup forgets failed fencings of a node, or of all: "-".
func (s *Server) postFenceCleanup(r *http.Request) (any, error) {
	node, of := r.PathValue("node"), "all nodes"
	if node == "-" {
		node = ""
	} else {
		of = node
	}
	return s.change(r, state.Command{ForgetFencings: &state.ForgetFencings{Target: node}}, node, "failed fencings of "+of+" are forgotten")
}
