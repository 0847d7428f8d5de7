package inspect

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
)

// TestTheDoctorTellsOfAnAgentThatWentEverywhere, though no node was asked then. Advice about
// the text is no finding.
func TestTheDoctorTellsOfAnAgentThatWentEverywhere(t *testing.T) {
	got := lacking(config.Diagnostics{
		{Severity: config.Error, Title: "Unknown agent", Text: "there is no agent"},
		{Severity: config.Warning, Title: "No monitor", Text: "nobody notices"},
		{Severity: config.Warning, Title: precheck.Lack.String(), Text: "n1: no secret"},
	})
	if want := []string{"there is no agent", "n1: no secret"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
