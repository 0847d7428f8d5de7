package submit

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// Each result is a resource, its server if it has one, and whether the check passed.
func TestFailedServersTroubleOnlyIfNoneIsLeft(t *testing.T) {
	for text, want := range map[string]int{
		"web//+ web//-":               1,
		"lb/a/- lb/b/+":               0,
		"lb/a/- lb/a/+ lb/b/+ lb/b/-": 2,
		"ip//- lb/a/- lb/b/+":         1,
	} {
		var results []api.CheckResult
		for word := range strings.FieldsSeq(text) {
			parts := strings.Split(word, "/")
			result := map[string]string{"+": api.CheckPassed, "-": api.CheckFailed}[parts[2]]
			results = append(results, api.CheckResult{Resource: parts[0], Server: parts[1], Result: result})
		}
		if got := troubling(results); len(got) != want {
			t.Errorf("%s: %v, want %d of them", text, got, want)
		}
	}
}
