package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// testLimit is how long a test of fencing waits for answers: a device that is
// away uses up the time of each question.
const testLimit = 5 * time.Minute

// FenceLevels says how this node would fence another one.
func (r *Request) FenceLevels(node string) (*apitypes.FenceLevels, error) {
	if _, err := r.node(node); err != nil {
		return nil, err
	}
	levels := r.backend.FenceLevels(r.Ctx, node)
	return &levels, nil
}

// TestFencing has every other member ask its devices, and waits for their
// answers. A member that is lost meanwhile is not waited for.
func (r *Request) TestFencing(node string) (*apitypes.FenceTest, error) {
	if _, err := r.node(node); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Ctx, testLimit)
	defer cancel()
	change, err := r.record(node, "fencing of "+node+" is tested", state.Command{TestFencing: &state.TestFencing{Target: node}})
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("t%d", change.Index)
	for {
		changed := r.backend.Changed()
		st := r.backend.State()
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
		case <-r.ended:
			return nil, apitypes.Errorf(apitypes.Unavailable, "the daemon ends: test it again")
		}
	}
}

// CleanupFencing forgets failed fencings of a node, or of all: "-".
func (r *Request) CleanupFencing(node string) (*apitypes.Change, error) {
	of := "all nodes"
	if node == "-" {
		node = ""
	} else {
		of = node
	}
	ch := ofNodes(guard.Cleanup, node, false, "failed fencings of "+of+" are forgotten", state.Command{ForgetFencings: &state.ForgetFencings{Target: node}})
	ch.Already = "no failed fencings of " + cmp.Or(node, "any node") + " are left to be forgotten" + nothingChanges
	return r.Submit(ch)
}
