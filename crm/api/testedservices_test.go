package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestACommitAdvisesAnOrderForATestedServiceOnce(t *testing.T) {
	f, c := withResults(t, testedFront, "yes", "yes")
	reversed := strings.NewReplacer("first =", "then =", "then =", "first =").Replace(webBeforeFront)
	for i, step := range []struct {
		more string
		told bool
	}{{"", true}, {"\n# another change", false}, {webBeforeFront, false}, {reversed, false}, {"", true}} {
		next := document(trackedFront + step.more)
		next.Base = f.State().Config.Version
		change, err := c.Commit(t.Context(), next)
		if said := fmt.Sprint(change); err != nil || strings.Contains(said, "orders from web to front and heard") != step.told || strings.Contains(said, "test mail") {
			t.Errorf("step %d: %s, %v", i, said, err)
		}
	}
}

func TestAnAddressInMaintenanceWithoutItsServiceIsCritical(t *testing.T) {
	for node, want := range map[string]bool{"n1": true, "n2": false} {
		_, c := withResults(t, trackedFront, "yes", "yes")
		if _, err := c.Resource(t.Context(), "front", "maintenance", ResourceRequest{}, false); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Node(t.Context(), node, "standby", NodeRequest{}, false); err != nil {
			t.Fatal(err)
		}
		if texts, critical := findingsOfFront(t, c); critical != want {
			t.Errorf("with %s in standby: %q", node, texts)
		}
	}
}
