package daemon_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// TestAClusterStopsUnderItsWatchdogs: the majority ends with the daemons, and no machine is reset for that.
func TestAClusterStopsUnderItsWatchdogs(t *testing.T) {
	t.Parallel()
	nodes := form(t)
	text := "fence \"watchdog\" \"dogs\" {\n  targets = [n1, n2, n3]\n  timeout = 10\n}\n"
	if _, err := nodes[0].client.Commit(t.Context(), api.Candidate{Documents: []state.Document{{Name: "test.hcl", Text: text}}}); err != nil {
		t.Fatal(err)
	}
	nodes[0].until("watched", func(*api.Status) bool {
		s, err := nodes[0].client.State(t.Context())
		return err == nil && !slices.ContainsFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return s.Nodes[n].Watchdog.TimeoutMS == 0 })
	})
	if _, err := nodes[1].client.Shutdown(t.Context(), api.ShutdownRequest{}, false); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		ended := n.cmd.Wait()
		if log, _ := os.ReadFile(filepath.Join(n.dir, "log")); ended != nil || !strings.Contains(string(log), "watchdog protection is no longer active on this node") {
			t.Errorf("%s ended by %v, and did not stop its watchdog:\n%s", n.name, ended, log)
		}
	}
}
