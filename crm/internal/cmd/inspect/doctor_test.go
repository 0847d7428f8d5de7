package inspect

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// TestTheDoctorTellsOfAnAgentThatWentEverywhere, though no node was asked then. Advice about
// the text is no finding.
func TestTheDoctorTellsOfAnAgentThatWentEverywhere(t *testing.T) {
	got := lacking(config.Diagnostics{
		{Severity: config.Error, Title: "Unknown agent", Text: "there is no agent"},
		{Severity: config.Warning, Title: "No monitor", Text: "nobody notices"},
		{Severity: config.Warning, Code: fault.SecretMissing, Text: "n1: no secret"},
		{Severity: config.Warning, Title: "Can not run", Text: "n2: of a daemon that sends no codes"},
	})
	if want := []string{"there is no agent", "n1: no secret", "n2: of a daemon that sends no codes"}; !slices.Equal(got.Texts(), want) {
		t.Errorf("got %q, want %q", got.Texts(), want)
	}
}

func TestTheDoctorFiltersTheStatus(t *testing.T) {
	st := &api.Status{Warnings: []string{"a", "b"}, Unprotected: []string{"b"}, Findings: []api.Finding{{Text: "b"}}}
	st.Options.Fencing = true
	if got := doctorText(unsafeIn(st), nil); got != "  * b [node-unfenceable]\n" {
		t.Errorf("from an older daemon: %q", got)
	}
	st.WarningCodes = []finding.Code{health.DiskSlow, health.Unfenceable}
	st.Findings = []api.Finding{{Code: health.Unfenceable, Text: "b"}, {Code: health.DeviceWrong, Text: "c"}, {Code: health.Down, Text: "d"}}
	if got := doctorText(unsafeIn(st), nil); got != "  * b [node-unfenceable]\n  * c [fence-device-wrong]\n" {
		t.Errorf("got %q", got)
	}
}

func TestTheDoctorNamesWhatIsCritical(t *testing.T) {
	st := &api.Status{Health: api.Failed, Reasons: []string{"a"}}
	if got := doctorText(withCritical(nil, st), nil); got != "  * a ["+string(fault.Other)+"]\n" {
		t.Errorf("from an older daemon: %q", got)
	}
	st.Findings = []api.Finding{
		{Code: health.DeviceWrong, Critical: true, Text: "b"}, {Code: health.NodeUnclean, Critical: true, Text: "c"}, {Code: health.NodeStandby, Text: "d"},
	}
	if got := doctorText(withCritical(unsafeIn(st), st), nil); got != "  * c [node-unclean]\n  * b [fence-device-wrong]\n" {
		t.Errorf("got %q", got)
	}
	st.Health, st.Findings = api.Warning, st.Findings[2:]
	if got := withCritical(nil, st); len(got) > 0 {
		t.Errorf("a standby is a fault: %v", got)
	}
}
