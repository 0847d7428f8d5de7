package cli

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/adopt"
)

func TestAdoptTakesNoTokenAsAnArgument(t *testing.T) {
	for args, want := range map[string]string{"1-prod-8f3k": "echo TOKEN", "--back -": "needs no token"} {
		var out, errs strings.Builder
		code := Main(strings.Fields("crm cluster adopt "+args), strings.NewReader(""), &out, &errs)
		if code != int(ExitUsage) || !strings.Contains(errs.String(), want) || strings.Contains(errs.String(), "8f3k") {
			t.Errorf("%s: exit code %d, %q", args, code, errs.String())
		}
	}
}

func TestTheSurveyShowsPlansSideBySide(t *testing.T) {
	got := surveyText(&adopt.Survey{Cluster: "shop", Nodes: []string{"n1", "n2\x1b"}, Plans: []adopt.Comparison{
		{},
		{Failed: "n1", Pacemaker: []string{"start ip on n2"}, Holdfast: []string{"promote db on n2", "start ip on n2"}},
	}})
	want := `Cluster shop: n1, n2

IF               PACEMAKER       HOLDFAST
nothing happens  does nothing    the same
n1 fails         start ip on n2  promote db on n2
                                 start ip on n2
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}
