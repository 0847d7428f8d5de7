package setup

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/adopt"
)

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
