package ops

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// candidate is a configuration that is being read.
type candidate struct {
	apitypes.Candidate
	restored bool // it was in force, and comes from a backup
}

// read decodes and checks a candidate. Its diagnostics include what the policy
// engine says of it. Values of variables become part of the documents, so that
// what is stored says it all.
func (s *Service) read(ctx context.Context, c *candidate) (*config.Decoded, config.Diagnostics, error) {
	if found := s.tooLarge(c, nil); found.HasErrors() {
		return nil, nil, &apitypes.Error{Kind: apitypes.Invalid, Message: found[0].Text, Diagnostics: found}
	}
	set := apitypes.SetOf(c.Documents)
	if len(c.Variables) > 0 {
		fixed, err := config.FixVariables(set, c.Variables)
		if err != nil {
			return nil, nil, apitypes.Errorf(apitypes.Invalid, "%v", err)
		}
		set, c.Documents, c.Variables = fixed, apitypes.Documents(fixed), nil
	}
	dec, diags := s.decode(set, c)
	diags = append(diags, s.tooLarge(c, dec.Policy)...)
	if !diags.HasErrors() {
		diags = append(diags, config.Problems(set, s.problems(c, dec.Policy))...)
	}
	if !diags.HasErrors() {
		diags = append(diags, s.precheck(ctx, c, set, dec)...)
		diags = append(diags, s.unknownAccounts(ctx, set, dec)...)
		diags = append(diags, s.otherCluster(set, dec)...)
	}
	return dec, diags, nil
}

// otherCluster warns when a cluster block first names another cluster: the files may be meant for that one.
func (s *Service) otherCluster(set config.Set, dec *config.Decoded) config.Diagnostics {
	named, own := dec.Cluster, s.Backend.Cluster().Name
	if named.Name == "" || named.Name == own || named.Name == s.decodeInForce().Cluster.Name {
		return nil
	}
	return config.Locate(set, config.Diagnostics{{
		Code: lint.OtherCluster, Level: finding.Warn, Severity: config.Warning, Title: "Another cluster", File: named.Pos.File, Start: config.Point{Line: named.Pos.Line},
		Text: fmt.Sprintf("this is cluster %q, not %q; check that you are applying the files to the right cluster", own, named.Name),
	}})
}

// problems are what the policy engine says of a candidate. A first loop of orders refuses it, unless it is
// forced: the services in the loop run on, and none of them is recovered any more.
func (s *Service) problems(c *candidate, next *policy.Config) []policy.Problem {
	found := policy.Check(withMembers(next, backend.KnownNodes(s.Backend)))
	st := s.Backend.State()
	if c.Force || c.restored || c.All || st.Config.Version == 0 || len(policy.OrderLoops(st.Config.Policy)) > 0 {
		return found
	}
	for i, p := range found {
		if p.Grave && !p.Error {
			found[i].Error, found[i].Text = true, p.Text+" (-F overrides this)"
		}
	}
	return found
}

// command is the change that a candidate asks for.
func (s *Service) command(ctx context.Context, c *candidate) (state.Command, *config.Decoded, config.Diagnostics, error) {
	now := s.Backend.State().Config
	dec, diags, err := s.read(ctx, c)
	if err != nil {
		return state.Command{}, nil, nil, err
	}
	if err := diags.Err(); err != nil {
		return state.Command{}, nil, nil, &apitypes.Error{Kind: apitypes.Invalid, Message: err.Error(), Diagnostics: diags}
	}
	cluster := state.Cluster{
		FailureTimeoutMS: s.failureTimeout(dec.Cluster), FenceTestMS: dec.Cluster.FenceTest.Milliseconds(),
		KeepVotes: dec.Cluster.KeepVotes, HealthPort: dec.Cluster.HealthPort, ACLs: grant.Enforces(&now, dec.Policy),
		MetricsPort: dec.Cluster.MetricsPort, DiskWarning: dec.Cluster.DiskWarning, PressureWarning: dec.Cluster.PressureWarning,
		NoRemoteAccess: dec.Cluster.NoRemoteAccess, RemoteNames: dec.Cluster.RemoteNames, Coordination: dec.Cluster.Coordination, Fleet: dec.Cluster.Fleet,
		Site: dec.Cluster.Site,
	}
	for _, n := range dec.Cluster.Networks {
		cluster.Priorities = append(cluster.Priorities, n.Priority)
	}
	if slices.Equal(cluster.Priorities, []int{0}) {
		cluster.Priorities = nil
	}
	if w := dec.Cluster.Watchdog; w != nil {
		cluster.Watchdog, cluster.WatchdogMS = w.Device, w.Timeout.Milliseconds()
	}
	change := &state.SetConfig{
		Base: c.Base, Documents: c.Documents, Policy: dec.Policy, Comment: dec.Hide(plain.OneLine(c.Comment)), Cluster: cluster,
		Jobs: lists.Map(dec.Jobs, func(j config.Job) jobstate.Spec { return j.Spec }), Files: config.FileSpecs(dec.Files),
	}
	change.Secrets = newSecretIDs(c)
	change.Part(s.Backend.State())
	change.Parted = health.PartedAfter(&now, dec.Policy)
	cmd := state.Command{SetConfig: change}
	cmd.Fit(s.Backend.Cluster().Format) // so that a plan shows what will happen
	return cmd, dec, diags, nil
}

// failureTimeout is that of a candidate, in milliseconds. The default used to be longer. A cluster
// keeps the one that it has had, until its documents name a value.
func (s *Service) failureTimeout(c config.Cluster) int64 {
	if c.NamesTimeout {
		return c.FailureTimeout.Milliseconds()
	}
	now, fresh := s.Backend.State().Config.Cluster.FailureTimeoutMS, config.NewFailureTimeout.Milliseconds()
	if now == 0 || now == fresh || s.decodeInForce().Cluster.NamesTimeout {
		return fresh
	}
	return now
}

// withMembers adds the members that have no node block to a configuration that has some. The
// engine's check would say of them that they do not exist.
func withMembers(c *policy.Config, members []string) *policy.Config {
	if len(c.Nodes) == 0 {
		return c
	}
	all := *c
	all.Nodes = slices.Clone(c.Nodes)
	for _, name := range members {
		if !slices.ContainsFunc(all.Nodes, func(n policy.Node) bool { return n.Name == name }) {
			all.Nodes = append(all.Nodes, policy.Node{ID: name, Name: name})
		}
	}
	return &all
}

// tooLarge reports the limits that a candidate passes. next is nil while it has not been read.
func (s *Service) tooLarge(c *candidate, next *policy.Config) config.Diagnostics {
	now := s.Backend.State().Config
	size := limits.Of(next, len(c.Documents))
	if c.restored { // earlier versions did not count the node blocks
		size.Nodes = 0
	}
	return lists.Map(size.Excess(limits.Of(now.Policy, len(now.Documents))), func(f finding.Finding) config.Diagnostic { return config.Diagnose(limits.Title, f) })
}

// whatIf is the plan for a candidate's imagined events, after its change if it has one. It does not promise a
// failover to a node which says that it lacks something for the resource.
func (r *Request) whatIf(c *candidate, from *state.State, ch Change) (*apitypes.Plan, error) {
	w, to := r.World(), from
	for _, cmd := range ch.Commands {
		var err error
		if to, err = lookup.Imagine(to, cmd, w.Now); err != nil {
			return nil, err
		}
	}
	imagined, err := preview.Suppose(to, w.Cluster, c.If, w.Now)
	if err != nil {
		return nil, err
	}
	before, err := w.Decide(from)
	if err != nil {
		return nil, err
	}
	w.Cluster.Quorum = imagined.Quorum
	p, err := w.Compare(from, before, imagined.State)
	if err != nil {
		return nil, err
	}
	intent, answers := guard.Intent{Verb: guard.WhatIf, Unasked: c.Unasked}, &inquiry.Answers{}
	var refusals finding.List
	if len(imagined.Asked) == len(c.If) { // beside a failure it is not known what a command would meet
		refusals = r.refusalsOf(c, imagined, p, answers)
	}
	if !c.Unasked {
		var found rules.Obstacles
		r.settle(r.Ctx, answers, func(a *inquiry.Answers) {
			found = rules.FindObstacles(&guard.Case{Intent: intent, Preview: p, Answers: a})
		})
		p = found.Detour
		for _, name := range mapkeys.Sorted(found.Against) {
			imagined.Notes = append(imagined.Notes, fmt.Sprintf("a start of %s would fail on %s", name, found.Against[name].Text(p.To)))
		}
	}
	for _, node := range imagined.Lost {
		if n := from.Nodes[node]; n != nil && n.Phase == state.PhaseMember && imagined.Quorum && to == from && decide.HasUsableDevice(from, node) {
			for _, e := range before.Exposed([]string{node}) {
				imagined.Notes = append(imagined.Notes, fmt.Sprintf("the fencing of %s may fail, in which case its resources will NOT fail over: %s", node, e.Text))
			}
		}
	}
	judged := &guard.Case{Intent: intent, Preview: p}
	if ch.Describe != nil {
		ch.Describe(judged)
	}
	if len(c.If) > 0 {
		p.Plan.Imagined, p.Plan.Down = imagined.Notes, p.Down()
	}
	if !imagined.Quorum {
		p.Plan.Exposed = nil // the devices stop with all else, which is not why nothing starts
	}
	r.hear(judged, answers).FillPlan(p.Plan)
	p.Plan.Findings = append(refusals, slices.DeleteFunc(p.Plan.Findings, func(f finding.Finding) bool { return slices.Contains(refusals.Texts(), f.Text) })...)
	return p.Plan, nil
}

// eventVerbs are the verbs of the imagined events that are commands.
var eventVerbs = map[string]guard.Verbs{
	"node-standby": guard.Standby, "node-online": guard.Online, "node-maintenance": guard.Hold, "resource-stop": guard.Stop, "resource-start": guard.Start,
}

// refusalsOf are those that the commands among imagined events would meet. The supposition gets a note if there are any.
func (r *Request) refusalsOf(c *candidate, imagined *preview.Supposition, p *preview.Preview, answers *inquiry.Answers) (out finding.List) {
	for _, asked := range imagined.Asked {
		intent := guard.Intent{Verb: eventVerbs[asked.Event], Resource: asked.Object, Force: c.Force, DryRun: true, Unasked: c.Unasked}
		if strings.HasPrefix(asked.Event, "node-") {
			intent.Resource, intent.Nodes = "", []string{asked.Object}
		}
		if refusal := r.hear(&guard.Case{Intent: intent, Preview: p}, answers).Refusal(false); refusal != nil {
			out = append(out, slices.DeleteFunc(refusal.Findings, func(f finding.Finding) bool { return slices.Contains(out.Texts(), f.Text) })...)
		}
	}
	if len(out) > 0 {
		imagined.Notes = append(imagined.Notes, "the command would be refused ("+string(out[0].Code)+")")
	}
	return out
}
