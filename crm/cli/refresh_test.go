package cli

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// TestRefreshAsks: what is not committed is dropped only by a yes, or by the line of a file.
func TestRefreshAsks(t *testing.T) {
	for _, c := range []struct {
		what   string
		answer string
		batch  bool
		want   string
	}{
		{"a no", "n", false, "nothing was done"},
		{"only Enter", "", false, "nothing was done"},
		{"a yes", "yes", false, "no cluster runs"}, // then the configuration in force is asked for
		{"a file", "", true, "no cluster runs"},
	} {
		app := testApp()
		app.Socket, app.Draft, app.Interactive, app.InBatch = t.TempDir()+"/none.sock", &Draft{Dirty: true}, true, c.batch
		app.Ask = func(question string) (string, error) {
			if question != "[drops-changes] Discard the uncommitted changes? [y/N] " {
				t.Errorf("%s: the question was %q", c.what, question)
			}
			return c.answer, nil
		}
		root := newRoot(app)
		root.SetArgs([]string{"configure", "refresh"})
		_, err := exit.Outcome(root.Execute())
		if err == "" || !strings.Contains(err, c.want) || !app.Draft.Dirty {
			t.Errorf("%s: got %q", c.what, err)
		}
	}
}
