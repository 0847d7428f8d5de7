package api

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A tracked script with a weight moves a resource by a few points. A preference for more than these keeps it on
// a node that fails, and nobody notices until that happens.
//
// Invariant: no preference ends the failover by a test, unless it is forced.

// defaultPreference is the score of 'prefer'.
const defaultPreference = 100

// fitPreference returns the score for a preference. If the operator has named none and the default would
// outweigh a test, it is the lowest that has the same effect now.
func (s *Server) fitPreference(m state.ManualRule, named bool) (score string, err error) {
	st, now := s.backend.State(), time.Now()
	tests := nodetest.All(st.Config.Policy)
	if len(tests) == 0 {
		return m.Score, nil
	}
	related := control.Related(st, m.Resource)
	tests = slices.DeleteFunc(tests, func(t nodetest.Test) bool { return t.Forbids || !related[t.Resource] || s.outweighed(st, t, now) })
	with := func(score string) *state.State {
		rule := m
		rule.Score = score
		return lookup.Supposing(st, state.Command{AddRule: &rule}, now)
	}
	first := func(score string) int {
		return slices.IndexFunc(tests, func(t nodetest.Test) bool { return s.outweighed(with(score), t, now) })
	}
	at := first(m.Score)
	if at < 0 {
		return m.Score, nil
	}
	if !named {
		least := 1 + sort.Search(defaultPreference, func(i int) bool { return s.homeIn(with(strconv.Itoa(i+1)), m.Resource, now) == m.Node })
		if least < defaultPreference && first(strconv.Itoa(least)) < 0 {
			return strconv.Itoa(least), nil
		}
	}
	return "", apitypes.Errorf(apitypes.Unsafe, "with the score %s, %s would stay on a node that fails the test %s: give that a higher score, or change prefers in the configuration (-F does it all the same)",
		m.Score, tests[at].Resource, tests[at].Name)
}

// outweighed reports whether a resource would stay where its test fails, although a node that passes could run it.
func (s *Server) outweighed(st *state.State, t nodetest.Test, now time.Time) bool {
	home := s.homeIn(st, t.Resource, now)
	if home == "" || slices.Contains(t.Exempt, home) {
		return false
	}
	for node := range st.Instances(t.Name) {
		st = lookup.Supposing(st, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: t.Name, Value: t.Good, Delete: node == home}}, now)
	}
	ban := &state.ManualRule{ID: obstacleBan + t.Resource, Resource: t.Resource, Node: home, Score: "-INFINITY"}
	return s.homeIn(st, t.Resource, now) == home && s.homeIn(lookup.Supposing(st, state.Command{AddRule: ban}, now), t.Resource, now) != ""
}

// homeIn is the one node on which a state places a resource, or "".
func (s *Server) homeIn(st *state.State, resource string, now time.Time) string {
	if d, err := s.decide(st, now); err == nil {
		if at := lookup.Homes(st, d.Plan.Placement, resource); len(at) == 1 {
			return at[0]
		}
	}
	return ""
}

// staysElsewhere says that a preference does not take its resource to the node, or is "".
func (f *forecast) staysElsewhere(m state.ManualRule) string {
	if f == nil || m.Score[0] == '-' {
		return ""
	}
	if at := lookup.Homes(f.to, f.after.Plan.Placement, m.Resource); len(at) == 1 && at[0] != m.Node {
		return fmt.Sprintf("%s stays on %s for now: 'crm explain %[1]s' shows the scores, and --score gives another", m.Resource, at[0])
	}
	return ""
}
