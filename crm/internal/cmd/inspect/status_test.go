package inspect

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestStatusText shows statuses, given as JSON, with the words that a section's
// name lists: "want bynode failcounts".
func TestStatusText(t *testing.T) {
	local := time.Local
	time.Local = time.UTC
	defer func() { time.Local = local }()
	golden.Archives(t, "testdata/status/*.txtar", func(t *testing.T, archive *txtar.Archive) {
		st := &api.Status{}
		if err := json.Unmarshal(archive.Files[0].Data, st); err != nil {
			t.Fatal(err)
		}
		for i, f := range archive.Files[1:] {
			got := shown(t, st, strings.Fields(f.Name)[1:])
			archive.Files[i+1].Data = []byte(got)
		}
	})
}

func shown(t *testing.T, st *api.Status, words []string) string {
	t.Helper()
	v, err := newStatusView(words)
	if err != nil {
		t.Fatal(err)
	}
	if v.words["simple"] {
		return st.Simple() + "\n"
	}
	text, err := statusText(st, v, false)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
