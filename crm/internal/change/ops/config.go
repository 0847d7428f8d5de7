package ops

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Config is the configuration in force.
func (r *Request) Config() (*apitypes.Configuration, error) {
	c := r.Backend.State().Config
	return &apitypes.Configuration{
		ConfigInfo: versionInfo(c.Version, c.Author, c.Comment, c.At),
		Documents:  slices.Clone(c.Documents),
	}, nil
}

// Versions lists the versions that are kept, newest first.
func (r *Request) Versions() ([]apitypes.ConfigInfo, error) {
	st := r.Backend.State()
	out := []apitypes.ConfigInfo{}
	if c := st.Config; c.Version > 0 {
		out = append(out, versionInfo(c.Version, c.Author, c.Comment, c.At))
	}
	older, err := timeline.OlderVersions(r.Backend)
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(older) {
		out = append(out, versionInfo(v.Version, v.Author, v.Comment, v.At))
	}
	return out, nil
}

// Version is an earlier configuration.
func (r *Request) Version(number string) (*apitypes.Configuration, error) {
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%q is not a version number", number)
	}
	st := r.Backend.State()
	if n == st.Config.Version {
		return r.Config()
	}
	older, err := timeline.OlderVersions(r.Backend)
	if err != nil {
		return nil, err
	}
	for _, v := range older {
		if v.Version == n {
			return &apitypes.Configuration{ConfigInfo: versionInfo(v.Version, v.Author, v.Comment, v.At), Documents: v.Documents}, nil
		}
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "version %d of the configuration is not kept: see 'crm history versions'", n)
}

// Validate says what is wrong with a candidate.
func (r *Request) Validate(c apitypes.Candidate) (*apitypes.Verdict, error) {
	_, diags, err := r.read(r.Ctx, &candidate{Candidate: c})
	if err != nil {
		return nil, err
	}
	return &apitypes.Verdict{OK: !diags.HasErrors(), Diagnostics: diags}, nil
}

func versionInfo(version int64, author, comment string, at int64) apitypes.ConfigInfo {
	return apitypes.ConfigInfo{Version: version, Author: author, Comment: secretive.Remark(comment), At: lookup.Time(at)}
}

// Commit puts a candidate into force. prune says that the caller knows what it removes.
func (r *Request) Commit(req apitypes.Candidate, prune bool) (*apitypes.Change, error) {
	if req.Documents == nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, `the request has no "documents": to remove the whole configuration, send an empty list with ?prune=1`)
	}
	c := &candidate{Candidate: req} // a commit asks the nodes whatever it says, unless its plan has just now
	if err := r.resolveSecrets(c); err != nil {
		return nil, err
	}
	c.CheckOptions = apitypes.CheckOptions{Force: c.Force, Unasked: r.checked.has(questionsOf(c, r.Backend.State()))}
	ch, err := r.applying(c)
	if err != nil {
		return nil, err
	}
	ch.Prune, ch.Planned = prune || c.Force, r.planned.has(questionsOf(c, r.Backend.State()))
	answer, err := r.Submit(ch)
	if err == nil && answer.Changed {
		answer.Text = "version " + strconv.FormatInt(answer.Version, 10) + " by " + r.By
	}
	return answer, err
}

// applying is the change that a candidate asks for.
func (r *Request) applying(c *candidate) (Change, error) {
	cmd, dec, diags, err := r.command(r.Ctx, c)
	if err != nil {
		return Change{}, err
	}
	return Change{
		Intent: guard.Intent{Verb: guard.Apply, Force: c.Force}, Commands: []state.Command{cmd},
		Text: "the configuration", Already: "the configuration is already active" + nothingChanges,
		Carry: func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
			for _, name := range r.toMakeUp(c, dec) {
				if err := r.makeUp(name); err != nil {
					return nil, err
				}
			}
			if err := r.offerSecrets(c, cmd.SetConfig); err != nil {
				return nil, err
			}
			answer, err := propose()
			if st := r.Backend.State(); err == nil && st.Config.Version == answer.Version {
				r.declare(st, dec)
			}
			return answer, err
		},
		Describe: func(judged *guard.Case) {
			judged.Plan.Diagnostics, judged.Plan.Ends = diags, endedSettings(judged.From, cmd.SetConfig, judged.Now)
			if r.DryRun || len(judged.Plan.Exposed) > 0 { // the differences cost a second reading, which few rules need
				judged.Plan.Changes = append(config.Diff(r.decodeStored(judged.From), dec), secretChanges(c)...)
			}
			judged.Plan.Diagnostics = append(judged.Plan.Diagnostics, secretsNotRolledBack(c, judged.To)...)
		},
	}, nil
}

// Plan says what a candidate would change and do.
func (r *Request) Plan(req apitypes.Candidate) (plan *apitypes.Plan, err error) {
	r.DryRun = true
	c, from := &candidate{Candidate: req}, r.Backend.State()
	c.Base = from.Config.Version
	var ch Change
	if !c.Unchanged {
		if err := r.resolveSecrets(c); err != nil {
			return nil, err
		}
		if ch, err = r.applying(c); err != nil {
			return nil, err
		}
		ch.Prune, ch.Unasked = true, c.Unasked
	}
	if c.Unchanged || len(c.If) > 0 {
		plan, err = r.whatIf(c, from, ch)
	} else {
		plan, err = r.planOf(c, ch)
	}
	if err != nil {
		return nil, err
	}
	plan.Diagnostics, plan.Older = r.olderLast(r.Ctx, plan.Diagnostics, plan.Changes)
	return plan, nil
}

func (r *Request) planOf(c *candidate, ch Change) (*apitypes.Plan, error) {
	key := questionsOf(c, r.Backend.State())
	answer, err := r.Submit(ch)
	if err != nil {
		return nil, err
	}
	if !c.Unasked {
		r.planned.put(key)
	}
	return answer.Plan, nil
}

// olderLast sorts the warnings last that the documents in force draw as well, unless they
// are about something that changes, and counts them: an operator who changes one thing need
// not read again what is to be said of all others.
func (s *Service) olderLast(ctx context.Context, found config.Diagnostics, changes []config.Change) (sorted config.Diagnostics, older int) {
	if len(found) == 0 {
		return found, 0
	}
	key := func(d config.Diagnostic) string {
		return string(d.Severity) + " " + d.Title + " " + d.Text + " " + d.Context
	}
	known := map[string]bool{}
	inForce := candidate{Candidate: apitypes.Candidate{Documents: s.Backend.State().Config.Documents, CheckOptions: apitypes.CheckOptions{Unasked: true}}}
	if _, before, err := s.read(ctx, &inForce); err == nil {
		for _, d := range before {
			known[key(d)] = true
		}
	}
	var fresh, old config.Diagnostics
	for _, d := range found {
		changed := slices.ContainsFunc(changes, func(c config.Change) bool { return c.ID != "" && strings.HasSuffix(d.Context, strconv.Quote(c.ID)) })
		if known[key(d)] && !changed && d.Severity == config.Warning {
			old = append(old, d)
		} else {
			fresh = append(fresh, d)
		}
	}
	return append(fresh, old...), len(old)
}

// endedSettings are what operators asked of resources that a change ends.
func endedSettings(from *state.State, change *state.SetConfig, now time.Time) []apitypes.ManualRule {
	carried := map[string]bool{}
	for name, old := range change.Renamed {
		kept := change.Carried(from, name)
		carried["target-role-"+old], carried["maintenance-"+old], carried["managed-"+old] = kept.TargetRole != "", kept.Maintenance != "", kept.Managed != ""
	}
	return slices.DeleteFunc(health.ManualRules(from, now), func(m apitypes.ManualRule) bool {
		return m.Kind == "node" || m.Kind == "server" || !slices.Contains(change.Ends, m.Object) || carried[m.ID]
	})
}
