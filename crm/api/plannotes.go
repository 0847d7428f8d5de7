package api

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// olderLast sorts the warnings last that the documents in force draw as well, unless they
// are about something that changes, and counts them: an operator who changes one thing need
// not read again what is to be said of all others.
func (s *Server) olderLast(ctx context.Context, found config.Diagnostics, changes []config.Change) (sorted config.Diagnostics, older int) {
	if len(found) == 0 {
		return found, 0
	}
	key := func(d config.Diagnostic) string {
		return string(d.Severity) + " " + d.Title + " " + d.Text + " " + d.Context
	}
	known := map[string]bool{}
	inForce := apitypes.Candidate{Documents: s.backend.State().Config.Documents, CheckOptions: apitypes.CheckOptions{Unasked: true}}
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

// renames finds [Plan.Renamed]. A resource whose start under the new name is held back is none of them.
func renames(p *apitypes.Plan, last, next *policy.Config) map[string]string {
	if last == next {
		return nil
	}
	starts, stops, renamed := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, m := range p.Moves {
		starts[m.Resource], stops[m.Resource] = len(m.To) > 0, m.Stops()
	}
	for _, b := range p.Blocked {
		delete(starts, state.BaseName(b.Resource))
	}
	for name, old := range state.FormerNames(last, next) {
		if stops[old] && starts[name] {
			renamed[old] = name
		}
	}
	return renamed
}
