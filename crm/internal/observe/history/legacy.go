package history

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Typed returns an event with the fields that earlier versions did not store or send. They are read from its sentence.
func (e Event) Typed() Event {
	if e.Kind == Resource && e.Failed && e.Result == "" {
		if result, found := strings.CutPrefix(e.What, e.Task+" of "+e.Resource+" on "+e.Node+" failed: "); found {
			e.Result = result
		}
	}
	if e.Kind != Change || e.Action != "" {
		return e
	}
	r := state.AuditRecord{What: e.What}.Typed()
	if e.Action = r.Action; e.Node == "" && e.Resource == "" {
		e.Node, e.Resource = r.Node, r.Resource
	}
	return e
}

// withoutNoComment is What without the words that earlier versions stored for a configuration without a comment.
func (e Event) withoutNoComment() string { return strings.TrimSuffix(e.What, ": no comment") }

// withCase returns the reason of an order with its case. Log formats 7 and 8 carry only its text.
func withCase(r policy.Reason) policy.Reason {
	if r.Case != "" {
		return r
	}
	for _, old := range []struct {
		rule, begin string
		is          policy.Case
	}{
		{"node-lost", "node " + r.Object + " is unclean", policy.CaseUnclean},
		{"unprotected", "as soon as", policy.CaseDeviceStarts},
		{"unprotected", "after the fence device", policy.CaseDeviceStarts},
		{"placement", "no node scores better than ", policy.CaseNotRunning},
		{"placement", r.Object + " scores ", policy.CaseOutscored},
		{"promotion", r.Object + " is preferred on ", policy.CasePromotedOn},
		{"requires", r.Object + " has to start", policy.CaseStart},
		{"requires", r.Object + " has to stop", policy.CaseStop},
		{"requires", r.Object + " has to be promoted", policy.CasePromote},
		{"requires", r.Object + " has to be demoted", policy.CaseDemote},
	} {
		if rest, found := strings.CutPrefix(r.Text, old.begin); found && r.Rule == old.rule {
			if r.Case = old.is; r.Case == policy.CasePromotedOn {
				r.Node = rest
			}
		}
	}
	return r
}

// CheckNotPassed reports whether an event is of a check that fails within its grace. Only its stored sentence tells.
func CheckNotPassed(e Event) bool {
	return e.Task == policy.TaskMonitor && !e.Failed && strings.Contains(e.What, policy.CheckNotPassed)
}
