package delivery

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
)

func TestChecksSeeAllStagedFiles(t *testing.T) {
	enter, leave := stagedView(nil)
	if leave(); enter == nil {
		t.Skip("needs permission to create a mount namespace")
	}
	dir := t.TempDir()
	for _, name := range []string{"replaced", "untouched"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	specs := []file.Spec{
		{Path: dir + "/main", Content: []byte("new"), Check: "cd " + dir + " && cmp $path replaced && cmp $path sub/added && grep -q old untouched"},
		{Path: dir + "/replaced", Content: []byte("new")},
		{Path: dir + "/sub/added", Content: []byte("new")},
	}
	n := Node{StateDir: t.TempDir()}
	if err := n.Try(t.Context(), specs, file.Facts{})[specs[0].Path].Err; err != nil {
		t.Error(err)
	}
	if specs[2].Content = nil; n.Try(t.Context(), specs, file.Facts{})[specs[0].Path].Err == nil {
		t.Error("files that do not match have passed")
	}
	left, _ := os.ReadDir(dir)
	if text, _ := os.ReadFile(dir + "/replaced"); len(left) != 2 || string(text) != "old" {
		t.Errorf("the trial has left %v and %q", left, text)
	}
}
