package submit

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/policy"
)

// Each plan meets a person who says no, a script, and a script with -y.
func TestReviewCommit(t *testing.T) {
	found := func(level finding.Level) finding.List { return finding.List{finding.New("a-code", level, "a text")} }
	warning := func(level finding.Level) config.Diagnostics {
		return config.Diagnostics{config.Diagnose("A title", finding.New("a-lint", level, "a text"))}
	}
	start := []policy.Action{{Kind: policy.ResourceAction, Task: policy.TaskStart}}
	const declined = exit.Failure
	for what, c := range map[string]struct {
		plan api.Plan
		want [3]exit.Code
		says string
	}{
		"nothing happens":  {api.Plan{}, [3]exit.Code{}, ""},
		"an action":        {api.Plan{Actions: start}, [3]exit.Code{declined, exit.Usage}, "Commit?"},
		"only a monitor":   {api.Plan{Actions: []policy.Action{{Task: policy.TaskMonitor, IntervalMS: 1}}}, [3]exit.Code{declined}, "Commit?"},
		"a warning":        {api.Plan{Findings: found(finding.Warn)}, [3]exit.Code{}, "a text [a-code]"},
		"a question":       {api.Plan{Findings: found(finding.Ask)}, [3]exit.Code{declined}, "[a-code] Commit?"},
		"a refusal":        {api.Plan{Actions: start, Findings: found(finding.NeedsForce)}, [3]exit.Code{exit.Unsafe, exit.Unsafe, exit.Unsafe}, "[a-code]"},
		"a grave lint":     {api.Plan{Diagnostics: warning(finding.Ask)}, [3]exit.Code{declined}, "[a-lint] The warnings above"},
		"it was so before": {api.Plan{Diagnostics: warning(finding.Ask), Older: 1}, [3]exit.Code{}, ""},
		"another lint":     {api.Plan{Diagnostics: warning(finding.Warn)}, [3]exit.Code{}, ""},

		"an older daemon, no fence device": {api.Plan{Exposed: []string{"n1"}}, [3]exit.Code{declined, exit.Usage}, "no fence device protects n1"},
		"an older daemon, no server":       {api.Plan{Unserved: []string{"lb has none"}}, [3]exit.Code{exit.Unsafe, exit.Unsafe, exit.Unsafe}, "lb has none"},
	} {
		for i, want := range c.want {
			var said strings.Builder
			a := &console.App{Err: &said, Interactive: i == 0, Yes: i == 2}
			a.Ask = func(question string) (string, error) { said.WriteString(question); return "n", nil }
			if got := a.Fail(nil, ReviewCommit(a, &c.plan)); got != want || i == 0 && !strings.Contains(said.String(), c.says) {
				t.Errorf("%s, caller %d: exit code %d, want %d; it said %q", what, i, got, want, &said)
			}
		}
	}
}

func TestAFindingIsToldOnce(t *testing.T) {
	var said strings.Builder
	a := &console.App{Err: &said, Yes: true}
	shown, later := finding.New("shown", finding.Warn, "one"), finding.New("later", finding.Note, "two")
	if err := ReviewCommit(a, &api.Plan{Findings: finding.List{shown}}); err != nil {
		t.Fatal(err)
	}
	TellNotes(a, &api.Change{Notes: []string{"one", "two", "three"}, Findings: finding.List{shown, later}})
	if want := "one [shown]\nnote: two [later]\nnote: three\n"; said.String() != want {
		t.Errorf("got %q, want %q", &said, want)
	}
}
