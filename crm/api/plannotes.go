package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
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
	inForce := Candidate{Documents: s.backend.State().Config.Documents, CheckOptions: CheckOptions{Unasked: true}}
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

// Grants are the changes by which somebody may get a right. A file that is older than the cluster's
// copy brings back what was taken away since, and no action in the plan shows that.
func (p *Plan) Grants() []string {
	var out []string
	for _, c := range p.Changes {
		for _, a := range c.Arguments {
			if a.Sign != config.Removed && a.Name != "description" && (strings.HasPrefix(c.Kind, "acl_") || c.Kind == "options" && a.Name == "enable-acl") {
				out = append(out, fmt.Sprintf("%s gets %s = %q", c.ID, a.Name, a.New))
			}
		}
	}
	return out
}

// endedSettings are what operators asked of resources that a change ends.
func endedSettings(from *state.State, change *state.SetConfig, now time.Time) []ManualRule {
	b := &statusBuilder{state: from, now: now, out: &Status{}}
	b.manual()
	carried := map[string]bool{}
	for name, old := range change.Renamed {
		kept := change.Carried(from, name)
		carried["target-role-"+old], carried["maintenance-"+old], carried["managed-"+old] = kept.TargetRole != "", kept.Maintenance != "", kept.Managed != ""
	}
	return slices.DeleteFunc(b.out.Manual, func(m ManualRule) bool {
		return m.Kind == "node" || !slices.Contains(change.Ends, m.Object) || carried[m.ID]
	})
}

// renames finds [Plan.Renamed]. A resource whose start under the new name is held back is none of them.
func (p *Plan) renames(last, next *policy.Config) map[string]string {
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
