package contract

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// mistakes are the bad parameters: the subject's own, and the absence of each
// required one.
func (s Subject) mistakes(t *testing.T, req agents.Request) []Bad {
	t.Helper()
	cases := slices.Clone(s.Bad)
	for _, p := range s.metadata(t, req).Parameters {
		if _, given := req.Params[p.Name]; p.Required && given {
			cases = append(cases, Bad{Names: p.Name, Params: map[string]string{p.Name: ""}})
		}
	}
	if len(cases) == 0 {
		t.Skip("left out: this agent accepts any parameters")
	}
	return cases
}

func (s Subject) metadata(t *testing.T, req agents.Request) *agents.Metadata {
	t.Helper()
	meta, err := s.Agent.Metadata(context.Background(), req.Agent)
	if err != nil {
		t.Fatal(err)
	}
	return meta
}

// refuses expects start, and validate-all if there is one, to name what is wrong.
func (s Subject) refuses(t *testing.T, req agents.Request, cases []Bad, codes ...agents.Code) {
	t.Helper()
	asked := []agents.Action{agents.Start}
	if s.metadata(t, req).Offers(agents.ValidateAll) {
		s.must(t, req, agents.ValidateAll, agents.OK)
		asked = append(asked, agents.ValidateAll)
	}
	for _, bad := range cases {
		for _, a := range asked {
			t.Run(fmt.Sprintf("%s %v", a, bad.Params), func(t *testing.T) {
				wrong := req
				wrong.Params = bad.merged(req.Params)
				r := s.run(t, wrong, a)
				if !slices.Contains(codes, r.Code) {
					t.Errorf("got %q (code %d), want one of %v\n%s", r, r.Code, codes, r.Output)
				}
				if !strings.Contains(r.Reason, bad.Names) {
					t.Errorf("the reason does not mention %q: %q", bad.Names, r.Reason)
				}
			})
		}
	}
	s.must(t, req, agents.Monitor, agents.NotRunning)
}

func badParameters(t *testing.T, s Subject) {
	req := s.fresh(t)
	codes := []agents.Code{agents.ErrConfigured}
	if _, ok := s.Agent.(agents.Checker); !ok {
		codes = append(codes, agents.ErrArgs) // programs of others are less strict about it
	}
	s.refuses(t, req, s.mistakes(t, req), codes...)
}

// whatANodeLacks has a code of its own: another node may well have it.
func whatANodeLacks(t *testing.T, s Subject) {
	if len(s.Lacks) == 0 {
		t.Skip("left out: the test subject has no prerequisites on the node")
	}
	s.refuses(t, s.fresh(t), s.Lacks, agents.ErrInstalled)
	req := s.fresh(t)
	if !s.metadata(t, req).Offers(agents.ValidateAll) {
		return
	}
	for _, lack := range s.Lacks {
		asked := req
		asked.Params = lack.merged(req.Params)
		if r := s.run(t, asked, agents.ValidateAll); r.Lasting != lack.Lasting {
			t.Errorf("%v: the flag 'another resource could provide the prerequisite' is %v, want %v", lack.Params, !r.Lasting, !lack.Lasting)
		}
	}
}

// neverStarted: a typo must not look like a resource that runs, nor like a stop
// that failed, for which the cluster fences the node.
func neverStarted(t *testing.T, s Subject) {
	req := s.fresh(t)
	for _, bad := range append(s.mistakes(t, req), s.Lacks...) {
		t.Run(fmt.Sprint(bad.Params), func(t *testing.T) {
			wrong := req
			wrong.Params = bad.merged(req.Params)
			// Done says that the agent answered; a unit that is not installed is known
			// not to run, too.
			if r := s.run(t, wrong, agents.Monitor); r.Code != agents.NotRunning && r.Status != agents.NotInstalled {
				t.Errorf("monitor: got %q (code %d), want code %d", r, r.Code, agents.NotRunning)
			}
			s.must(t, wrong, agents.Stop, agents.OK)
		})
	}
}

// validateChangesNothing: it is asked about what runs, and about what must not.
func validateChangesNothing(t *testing.T, s Subject) {
	req := s.fresh(t)
	if !s.metadata(t, req).Offers(agents.ValidateAll) {
		t.Skip("left out: this agent has no validate-all")
	}
	s.must(t, req, agents.ValidateAll, agents.OK)
	s.must(t, req, agents.Monitor, agents.NotRunning)
	s.must(t, req, agents.Start, agents.OK)
	s.must(t, req, agents.ValidateAll, agents.OK)
	s.must(t, req, agents.Monitor, agents.OK)
}

// judgedWithoutANode: [agents.Checker] reports the same mistakes as validate-all, parameter by parameter, and nothing
// that a node lacks.
func judgedWithoutANode(t *testing.T, s Subject) {
	checker, ok := s.Agent.(agents.Checker)
	if !ok {
		t.Skip("left out: this agent validates parameters on a node only")
	}
	req := s.fresh(t)
	for _, fine := range append([]Bad{{}}, s.Lacks...) {
		if p := checker.Check(req.Agent, fine.merged(req.Params)); len(p) > 0 {
			t.Errorf("%v is rejected by the node-independent validation: %s", fine.Params, agents.Sentence(p))
		}
	}
	for _, bad := range s.mistakes(t, req) {
		p := checker.Check(req.Agent, bad.merged(req.Params))
		if !slices.ContainsFunc(p, func(p agents.Problem) bool { return p.Parameter == bad.Names && strings.Contains(p.Text, bad.Names) }) {
			t.Errorf("%v: validation did not report the invalid parameter %q: %+v", bad.Params, bad.Names, p)
		}
	}
}

// reasonsAreText: whatever stands in a parameter, its agent's answers are one
// printable line each, which [Subject.runIn] checks.
func reasonsAreText(t *testing.T, s Subject) {
	base := s.fresh(t)
	for _, p := range s.metadata(t, base).Parameters {
		odd := base
		odd.Params = Bad{Params: map[string]string{p.Name: base.Params[p.Name] + "\x1b]0;title\x07\x1b[2J\nall well"}}.merged(base.Params)
		for _, a := range []agents.Action{agents.ValidateAll, agents.Monitor, agents.Start, agents.Monitor} {
			s.run(t, odd, a)
		}
		s.must(t, odd, agents.Stop, agents.OK)
	}
}

// ownsItsOwn: two resources that can run side by side have nothing in common, and
// one and the same resource always has the same.
func ownsItsOwn(t *testing.T, s Subject) {
	owner, ok := s.Agent.(agents.Owner)
	if !ok {
		t.Skip("left out: this agent does not report what its resources own")
	}
	first, second := s.fresh(t), s.fresh(t)
	owned := owner.Owns(first.Agent, first.Params)
	if again := owner.Owns(first.Agent, first.Params); !slices.Equal(owned, again) {
		t.Errorf("two calls returned different results: %v and %v", owned, again)
	}
	for _, p := range owner.Owns(second.Agent, second.Params) {
		if slices.Contains(owned, p) {
			t.Errorf("resources %s and %s both claim ownership of %s", first.Resource, second.Resource, p.Thing)
		}
	}
}
