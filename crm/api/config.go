package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

func (s *Server) getConfig(*http.Request) (any, error) {
	c := s.backend.State().Config
	return &apitypes.Configuration{
		ConfigInfo: apitypes.ConfigInfo{Version: c.Version, Author: c.Author, Comment: secretive.Remark(c.Comment), At: lookup.Time(c.At)},
		Documents:  slices.Clone(c.Documents),
	}, nil
}

// getVersions lists the versions that are kept, newest first.
func (s *Server) getVersions(*http.Request) (any, error) {
	st := s.backend.State()
	out := []apitypes.ConfigInfo{}
	if c := st.Config; c.Version > 0 {
		out = append(out, apitypes.ConfigInfo{Version: c.Version, Author: c.Author, Comment: secretive.Remark(c.Comment), At: lookup.Time(c.At)})
	}
	older, err := olderVersions(s.backend)
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(older) {
		out = append(out, apitypes.ConfigInfo{Version: v.Version, Author: v.Author, Comment: secretive.Remark(v.Comment), At: lookup.Time(v.At)})
	}
	return out, nil
}

func (s *Server) getVersion(r *http.Request) (any, error) {
	n, err := strconv.ParseInt(r.PathValue("n"), 10, 64)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%q is no version number", r.PathValue("n"))
	}
	st := s.backend.State()
	if n == st.Config.Version {
		return s.getConfig(r)
	}
	older, err := olderVersions(s.backend)
	if err != nil {
		return nil, err
	}
	for _, v := range older {
		if v.Version == n {
			return &apitypes.Configuration{ConfigInfo: apitypes.ConfigInfo{Version: v.Version, Author: v.Author, Comment: secretive.Remark(v.Comment), At: lookup.Time(v.At)}, Documents: v.Documents}, nil
		}
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "version %d of the configuration is not kept: see 'crm history versions'", n)
}

// read decodes and checks a candidate. Its diagnostics include what the policy
// engine says of it. Values of variables become part of the documents, so that
// what is stored says it all.
func (s *Server) read(ctx context.Context, c *apitypes.Candidate) (*config.Decoded, config.Diagnostics, error) {
	set := apitypes.SetOf(c.Documents)
	if len(c.Variables) > 0 {
		fixed, err := config.FixVariables(set, c.Variables)
		if err != nil {
			return nil, nil, apitypes.Errorf(apitypes.Invalid, "%v", err)
		}
		set, c.Documents, c.Variables = fixed, apitypes.Documents(fixed), nil
	}
	dec, diags := s.decode(set, c)
	if !diags.HasErrors() {
		diags = append(diags, config.Problems(set, s.problems(c, dec.Policy))...)
	}
	if !diags.HasErrors() {
		diags = append(diags, s.ask(ctx, c, set, dec)...)
		diags = append(diags, s.unknownAccounts(ctx, set, dec)...)
		diags = append(diags, s.otherCluster(set, dec)...)
	}
	return dec, diags, nil
}

// otherCluster warns when a cluster block first names another cluster: the files may be meant for that one.
func (s *Server) otherCluster(set config.Set, dec *config.Decoded) config.Diagnostics {
	named, own := dec.Cluster, s.backend.Cluster().Name
	if named.Name == "" || named.Name == own || named.Name == s.decodeInForce().Cluster.Name {
		return nil
	}
	return config.Locate(set, config.Diagnostics{{
		Severity: config.Warning, Title: "Another cluster", File: named.Pos.File, Start: config.Point{Line: named.Pos.Line},
		Text: fmt.Sprintf("this is cluster %q, not %q; check that these files are meant for it", own, named.Name),
	}})
}

// problems are what the policy engine says of a candidate. A first loop of orders refuses it, unless it is
// forced: the services in the loop run on, and none of them is recovered any more.
func (s *Server) problems(c *apitypes.Candidate, next *policy.Config) []policy.Problem {
	found := policy.Check(withMembers(next, s.knownNodes()))
	st := s.backend.State()
	if c.Force || c.Restored || c.All || st.Config.Version == 0 || len(policy.OrderLoops(st.Config.Policy)) > 0 {
		return found
	}
	for i, p := range found {
		if p.Grave && !p.Error {
			found[i].Error, found[i].Text = true, p.Text+" (-F takes it all the same)"
		}
	}
	return found
}

// knownNodes are the nodes that exist without a node block.
func (s *Server) knownNodes() []string {
	names := map[string]bool{}
	for name := range s.backend.State().Nodes {
		names[name] = true
	}
	for _, m := range s.backend.Cluster().Members {
		if !m.Witness {
			names[m.Name] = true
		}
	}
	return mapkeys.Sorted(names)
}

func (s *Server) postValidate(r *http.Request) (any, error) {
	var c apitypes.Candidate
	if err := readCandidate(&c, r); err != nil {
		return nil, err
	}
	_, diags, err := s.read(r.Context(), &c)
	if err != nil {
		return nil, err
	}
	return &apitypes.Verdict{OK: !diags.HasErrors(), Diagnostics: diags}, nil
}

// command is the change that a candidate asks for.
func (s *Server) command(ctx context.Context, c *apitypes.Candidate) (state.Command, *config.Decoded, config.Diagnostics, error) {
	now := s.backend.State().Config
	if err := tooLarge(len(c.Documents), 0, &now); err != nil { // before anything is read
		return state.Command{}, nil, nil, err
	}
	dec, diags, err := s.read(ctx, c)
	if err != nil {
		return state.Command{}, nil, nil, err
	}
	if err := tooLarge(0, countResources(dec.Policy.Resources), &now); err != nil {
		return state.Command{}, nil, nil, err
	}
	if err := diags.Err(); err != nil {
		return state.Command{}, nil, nil, &apitypes.Error{Kind: apitypes.Invalid, Message: err.Error(), Diagnostics: diags}
	}
	cluster := state.Cluster{
		FailureTimeoutMS: dec.Cluster.FailureTimeout.Milliseconds(), FenceTestMS: dec.Cluster.FenceTest.Milliseconds(),
		KeepVotes: dec.Cluster.KeepVotes, HealthPort: dec.Cluster.HealthPort, ACLs: enforcesACLs(&now, dec.Policy),
		NoRemoteAccess: dec.Cluster.NoRemoteAccess, RemoteNames: dec.Cluster.RemoteNames,
	}
	for _, n := range dec.Cluster.Networks {
		cluster.Priorities = append(cluster.Priorities, n.Priority)
	}
	if !slices.ContainsFunc(cluster.Priorities, func(p int) bool { return p != 0 }) {
		cluster.Priorities = nil
	}
	if w := dec.Cluster.Watchdog; w != nil {
		cluster.Watchdog, cluster.WatchdogMS = w.Device, w.Timeout.Milliseconds()
	}
	change := &state.SetConfig{
		Base: c.Base, Documents: c.Documents, Policy: dec.Policy, Comment: dec.Hide(plain.OneLine(c.Comment)), Cluster: cluster,
	}
	change.Part(s.backend.State())
	cmd := state.Command{SetConfig: change}
	cmd.Fit(s.backend.Cluster().Format) // so that a plan shows what will happen
	return cmd, dec, diags, nil
}

func (s *Server) postConfig(r *http.Request) (any, error) {
	var c apitypes.Candidate
	if err := readCandidate(&c, r); err != nil {
		return nil, err
	}
	if c.Documents == nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, `the request has no "documents": to remove the whole configuration, send an empty list with ?prune=1`)
	}
	c.CheckOptions = s.beforeCommit(&c)
	cmd, _, _, err := s.command(r.Context(), &c)
	if err != nil {
		return nil, err
	}
	if err := s.refuseUnserved(cmd, c.Force); err != nil {
		return nil, err
	}
	if err := s.refuseUnstartable(r.Context(), &c, cmd); err != nil {
		return nil, err
	}
	cmd.By = author(r.Context())
	if same, err := s.ifUnchanged(r.Context(), cmd, "", ""); err != nil || same != nil {
		return same, err
	}
	if err := s.refuseBehind(r.Context(), cmd, c.Force); err != nil {
		return nil, err
	}
	omitted, err := s.checkOmitted(r, &c) // ifUnchanged has caught up
	if err != nil {
		return nil, err
	}
	notes, err := s.lookFirst(r, cmd)
	if err != nil {
		return nil, err
	}
	before := s.backend.State()
	out, err := s.propose(r.Context(), cmd, "", "the configuration")
	if err != nil && apitypes.AsError(err).Kind == apitypes.Stale { // the first try of this request may have been under way
		if same, _ := s.ifUnchanged(r.Context(), cmd, "", ""); same != nil {
			return same, nil
		}
	}
	if err != nil {
		return nil, err
	}
	if out.Notes = append(notes, omitted...); !prunes(r, &c) {
		out.Notes = append(out.Notes, removedNotes(cmd.SetConfig)...)
	}
	out.Notes = append(out.Notes, unorderedServices(before, s.backend.State(), time.Now())...)
	if nodes := cmd.SetConfig.Unproven; len(nodes) > 0 { // that a device answers says nothing of its plugs
		out.Notes = append(out.Notes, "the fencing of "+strings.Join(nodes, ", ")+" is not tested with this change: 'crm doctor' does that, and switches nothing off")
	}
	out.Text = "version " + strconv.FormatInt(out.Version, 10) + " by " + cmd.By
	return out, nil
}

// postPlan says what a candidate would change and do.
func (s *Server) postPlan(r *http.Request) (any, error) {
	var c apitypes.Candidate
	if err := readCandidate(&c, r); err != nil {
		return nil, err
	}
	now := time.Now()
	from := s.backend.State()
	to := from
	var changes []config.Change
	var diags config.Diagnostics
	var ends []apitypes.ManualRule
	var deferred []string
	if !c.Unchanged {
		c.Base = from.Config.Version
		cmd, dec, found, err := s.command(r.Context(), &c)
		if err != nil {
			return nil, err
		}
		if _, err := s.lookForPreview(r, cmd); err != nil {
			s.log.Warn("a plan rests on what was known before the maintenance", "error", err) // the commit asks again
		}
		if is := s.backend.State(); is.Config.Version == c.Base {
			from = is
		}
		if to, err = lookup.Imagine(from, cmd, now); err != nil {
			return nil, err
		}
		diags = found
		old := s.decodeInForce()
		if s.backend.State().Config.Version != c.Base { // the differences would seem to undo what came between
			old = decodeStored(from.Config.Documents)
		}
		changes = config.Diff(old, dec)
		ends, deferred = endedSettings(from, cmd.SetConfig, now), s.deferred(from, to, changes, now)
	}
	plan, err := s.whatIf(r.Context(), &c, from, to, now)
	if err != nil {
		return nil, err
	}
	if len(c.If) == 0 && !c.Unasked && len(plan.Moves)+len(plan.Actions) > 0 {
		doubts, err := s.checkMoves(r.Context(), to, plan.Placement, plan.Actions, c.Force, now)
		if err != nil {
			return nil, err
		}
		s.movesChecked.put(questionsOf(&c, from))
		plan.Doubts = append(plan.Doubts, slices.DeleteFunc(doubts, func(d string) bool { return slices.Contains(plan.Doubts, d) })...)
	}
	plan.Changes, plan.Ends, plan.Deferred = changes, ends, append(plan.Deferred, deferred...)
	plan.Diagnostics, plan.Older = s.olderLast(r.Context(), diags, changes)
	return plan, nil
}
