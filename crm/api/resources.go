package api

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// postResource changes what operators want of a resource. The name "-" with the
// verb cleanup stands for all resources.
func (s *Server) postResource(r *http.Request) (any, error) {
	change := s.changeResource
	if verb := r.PathValue("verb"); verb == "ban" || verb == "prefer" {
		change = s.inTurn(change)
	}
	answer, err := s.once(r, change)
	return s.tellHeld(r, answer, err)
}

func (s *Server) changeResource(r *http.Request) (any, error) {
	var req apitypes.ResourceRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	name, verb := r.PathValue("rsc"), r.PathValue("verb")
	if err := resourceFields.check(verb, req); err != nil {
		return nil, err
	}
	if verb == "cleanup" {
		return s.cleanup(r, name, req)
	}
	st := s.backend.State()
	rsc := state.FindResource(st.Config.Policy, name)
	if rsc == nil {
		if state.FindResource(st.InForce(), name) != nil {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s was removed from the configuration, and is about to stop", name)
		}
		return nil, s.noResource(name)
	}
	if (verb == "promote" || verb == "demote") && !lookup.Promotable(st.Config.Policy, name) {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is not promotable: only a clone with 'promotable {}' has instances that can be promoted", name)
	}
	set := func(text string, c state.SetResource) (any, error) {
		c.Resource = name
		return s.change(r, state.Command{SetResource: &c}, name, text)
	}
	started, promoted, unpromoted := "Started", "Promoted", "Unpromoted"
	yes, no, asConfigured := "true", "false", ""
	switch verb {
	case "start":
		c := state.SetResource{Resource: name, TargetRole: startRole(st.Config.Policy, rsc, &started, &asConfigured)}
		note := s.releasedBy(rsc, state.Command{SetResource: &c})
		answer, err := set(name+" shall run", c)
		return withNote(answer, note), err
	case "stop":
		return s.stop(r, rsc, req.Force)
	case "promote":
		return set(name+" shall be promoted", state.SetResource{TargetRole: &promoted})
	case "demote":
		return set(name+" shall be demoted", state.SetResource{TargetRole: &unpromoted})
	case "maintenance":
		if req.Off {
			return set(name+" leaves maintenance", state.SetResource{Maintenance: &asConfigured})
		}
		answer, err := set(name+" goes to maintenance", state.SetResource{Maintenance: &yes})
		return withNote(answer, stillCounts(st.Config.Policy, rsc)), err
	case "manage":
		return set(name+" is managed", state.SetResource{Managed: managed(st.Config.Policy, rsc, &yes, &asConfigured)})
	case "unmanage":
		answer, err := set(name+" is not managed", state.SetResource{Managed: &no})
		return withNote(answer, stillCounts(st.Config.Policy, rsc)), err
	case "restart":
		return s.restart(r, name, req.Force)
	case "move":
		return s.move(r, name, req)
	case "ban", "prefer":
		return s.rule(r, name, verb, req)
	case "clear":
		return s.clear(r, name, req.Node, req.Force)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "nobody knows how to %q a resource", verb)
}

// withNote adds a note, unless it is "", to the answer of a command that changes something.
func withNote(answer any, note string) any {
	if c, ok := answer.(*apitypes.Change); ok && c != nil && c.Changed && note != "" {
		c.Notes = append(c.Notes, note)
	}
	return answer
}

// startRole is the setting that makes a resource run: none if the configuration
// does not keep it stopped.
func startRole(c *policy.Config, r *policy.Resource, started, none *string) *string {
	return unless(metaAround(c, r), "target-role", func(v string) bool { return !strings.EqualFold(v, "Started") }, started, none)
}

func managed(c *policy.Config, r *policy.Resource, yes, none *string) *string {
	return unless(metaAround(c, r), "is-managed", func(v string) bool { return !policy.IsTrue(v) }, yes, none)
}

func unless(sets []policy.NVSet, name string, differs func(string) bool, loud, quiet *string) *string {
	for _, set := range sets {
		for _, p := range set.Pairs {
			if p.Name == name && differs(p.Value) {
				return loud
			}
		}
	}
	return quiet
}

func (s *Server) noResource(name string) error {
	text := fmt.Sprintf("there is no resource %s", name)
	if s.backend.State().Nodes[name] != nil {
		text += fmt.Sprintf(": that is a node; 'crm resource ban RESOURCE %s' stops a resource there, and 'crm resource clear RESOURCE %[1]s' lets it return", name)
	} else if near := Nearest(name, s.resourceNames()); near != "" {
		text += fmt.Sprintf(": did you mean %s?", near)
	}
	return apitypes.Errorf(apitypes.NoSuch, "%s", text)
}

func (s *Server) resourceNames() []string {
	var names []string
	var walk func([]policy.Resource)
	walk = func(list []policy.Resource) {
		for i := range list {
			names = append(names, list[i].ID)
			walk(list[i].Children)
		}
	}
	walk(s.backend.State().Config.Policy.Resources)
	return names
}

func (s *Server) cleanup(r *http.Request, name string, req apitypes.ResourceRequest) (any, error) {
	where := ""
	if req.Node != "" {
		where = " on " + req.Node
	}
	text := "the failures of " + name + where + " are forgotten"
	switch all := name == "-"; {
	case all && req.Forget:
		text = "the history of all resources" + where + " is forgotten: they are looked at again"
	case all:
		text = "all failures" + where + " are forgotten"
	case req.Forget:
		text = "the history of " + name + where + " is forgotten: it is looked at again"
	}
	if name == "-" {
		name = ""
	}
	c := &state.Cleanup{Resource: name, Node: req.Node, Operation: req.Operation, Forget: req.Forget, Look: true}
	if why := health.FindsSecondCopy(s.backend.State(), c); why != "" && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s; do that first, or multiple-active applies, which by default also restarts the copy that serves (-F does it all the same)", why)
	}
	if !req.Force && !req.Forget {
		if err := s.refuseUnservedCleanup(r.Context(), c); err != nil {
			return nil, err
		}
	}
	if req.Forget && !dryRun(r) {
		return s.refresh(r, c, text)
	}
	return s.change(r, state.Command{Cleanup: c}, name, text)
}

// rule adds an operator's ban or preference.
func (s *Server) rule(r *http.Request, name, verb string, req apitypes.ResourceRequest) (any, error) {
	if req.Node == "" {
		where := s.activeOn(name)
		if len(where) != 1 || verb != "ban" {
			return nil, apitypes.Errorf(apitypes.BadRequest, "which node? 'crm resource %s %s NODE'", verb, name)
		}
		req.Node = where[0]
	}
	m := state.ManualRule{ID: verb + "-" + name + "-" + req.Node, Resource: name, Node: req.Node, Score: "-INFINITY"}
	text := name + " may not run on " + req.Node
	if verb == "prefer" {
		m.Score, text = req.Score, name+" prefers "+req.Node
		if m.Score == "" {
			m.Score = strconv.Itoa(defaultPreference)
		}
		if !req.Force {
			fit, err := s.fitPreference(m, req.Score != "")
			if err != nil {
				return nil, err
			} else if fit != m.Score {
				m.Score, text = fit, text+" with the score "+fit+", so that a failed test still moves it"
			}
		}
	}
	if req.For < 0 {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a rule can not end in the past")
	}
	if req.For > 0 {
		m.Expires = time.Now().Unix() + req.For
		text += " until " + time.Unix(m.Expires, 0).Format("2006-01-02 15:04:05")
	}
	if err := s.prepareSuccessor(r, m); err != nil {
		return nil, err
	}
	cmd := state.Command{AddRule: &m}
	f, err := s.weigh(r.Context(), cmd, req.Force)
	if err != nil {
		return nil, err
	}
	last := f != nil && f.takesLastNode(name, req.Node)
	answer, err := s.change(r, cmd, name, text)
	if c, ok := answer.(*apitypes.Change); ok && err == nil && last && !c.DryRun { // the plan of a dry run shows it
		c.Notes = append(c.Notes, fmt.Sprintf("this leaves %s no node to run on, so it stops: 'crm resource clear %s %s' takes it back", name, name, req.Node))
	}
	return withNote(f.noted(answer), f.staysElsewhere(m)), err
}

func (s *Server) activeOn(name string) []string {
	d, err := s.backend.Decision(time.Now())
	if err != nil {
		return nil
	}
	return lookup.ActiveNodes(s.backend.State(), d.Plan.Current, name)
}

func (s *Server) decideWith(st *state.State, cmd state.Command, now time.Time) (*control.Decision, error) {
	next, err := lookup.Imagine(st, cmd, now)
	if err != nil {
		return nil, err
	}
	return s.decide(next, now)
}

func (s *Server) decide(st *state.State, now time.Time) (*control.Decision, error) {
	c := s.backend.Cluster()
	d, err := control.DecideNeeding(st, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	return d, nil
}
