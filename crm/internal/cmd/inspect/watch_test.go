package inspect

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// The screen shows the beginning of the text, so that has the verdict, however long the rest is.
func TestAWatchBeginsWithWhatIsWrong(t *testing.T) {
	st := &api.Status{Health: api.Failed, Reasons: []string{"node n2 is unclean", "start of r0 failed on n1"}}
	st.Cluster.Name, st.Options.Fencing = "prod", true
	for i := range 50 {
		st.Failures = append(st.Failures, api.Failure{Resource: fmt.Sprint("r", i), Operation: "start", Node: "n1", Result: "error"})
	}
	v, err := newStatusView(nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := watchText(st, v, false)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, _ := strings.Cut(text, "\n")
	if !strings.HasPrefix(head, "prod: CRITICAL") || !strings.HasPrefix(rest, "  * node n2 is unclean\n  * start of r0 failed on n1\n") || !strings.Contains(rest, "r49_start") {
		t.Error(text)
	}
}
