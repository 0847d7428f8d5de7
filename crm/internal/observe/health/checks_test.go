package health

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

func TestTheReleasedFieldsFollowTheFindings(t *testing.T) {
	of := func(code finding.Code, level finding.Level) finding.Finding {
		return finding.New(code, level, "%s", code)
	}
	deferred, exposed, blocked := of(Deferred, finding.Note), of(Unfenceable, finding.Warn), of(Blocked, finding.Critical)
	for story, c := range map[string]struct {
		found             finding.List
		health            apitypes.Health
		reasons, warnings []finding.Code
	}{
		"a note":         {finding.List{deferred}, apitypes.OK, nil, []finding.Code{Deferred}},
		"a warning":      {finding.List{exposed}, apitypes.Warning, []finding.Code{Unfenceable}, []finding.Code{Unfenceable}},
		"critical first": {finding.List{exposed, blocked}, apitypes.Failed, []finding.Code{Blocked, Unfenceable}, []finding.Code{Unfenceable}},
		"a removed node": {finding.List{blocked, of(NodeRefused, finding.Critical), exposed}, apitypes.Failed, []finding.Code{NodeRefused}, []finding.Code{NodeRefused}},
	} {
		st := &apitypes.Status{}
		publish(c.found, st)
		is := func(text string, code finding.Code) bool { return text == string(code) }
		if st.Health != c.health || !slices.EqualFunc(st.Reasons, c.reasons, is) || !slices.EqualFunc(st.Warnings, c.warnings, is) || !slices.Equal(st.WarningCodes, c.warnings) ||
			!slices.EqualFunc(st.Findings, c.reasons, func(f apitypes.Finding, code finding.Code) bool { return f.Code == code }) ||
			(len(st.Unprotected) == 1) != c.found.Has(Unfenceable) {
			t.Errorf("%s: %+v", story, st)
		}
	}
}
