package render

import (
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestExplanations reads stories: a CIB, and what people read when they ask
// about a resource in it: "explain web", "explain web n2".
func TestExplanations(t *testing.T) {
	golden.Archives(t, "testdata/explain/*.txtar", func(t *testing.T, story *txtar.Archive) {
		var in policy.Input
		for i, part := range story.Files {
			question, asks := strings.CutPrefix(part.Name, "explain ")
			if !asks {
				doc, err := cib.Read(strings.NewReader(string(part.Data)), part.Name)
				if err != nil {
					t.Fatal(err)
				}
				in = policy.Input{Now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), Config: doc.Config, Status: doc.Status}
				continue
			}
			resource, node, _ := strings.Cut(question, " ")
			x, err := policy.Explain(in, resource, node)
			if err != nil {
				t.Fatal(err)
			}
			var b strings.Builder
			if err := Explanation(&b, x, advice.Fixes(in, x)); err != nil {
				t.Fatal(err)
			}
			story.Files[i].Data = []byte(b.String())
		}
	})
}
