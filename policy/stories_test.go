package policy

import (
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestStories decides for each story in testdata and compares the plan.
func TestStories(t *testing.T) {
	golden.Archives(t, "testdata/*.txt", tellStory)
}

func tellStory(t *testing.T, story *txtar.Archive) {
	var out []txtar.File
	for _, part := range story.Files {
		if part.Name == "plan" {
			continue
		}
		plan, err := Decide(mustFixture(t, string(part.Data)))
		if err != nil {
			t.Fatalf("%s: %v", part.Name, err)
		}
		got := plan.String()
		out = append(out, part, txtar.File{Name: "plan", Data: []byte(got)})
	}
	story.Files = out
}
