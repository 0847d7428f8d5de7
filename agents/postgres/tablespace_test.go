package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// A copy that a tablespace's folder would make fail is refused, and the old data stays.
func TestACopyIsRefusedForATablespace(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	space, data := filepath.Join(w.dir, "space"), filepath.Join(w.dir, "n2", "data")
	o, _ := ownerOf(w.user)
	if _, err := o.Tell(t.Context(), "mkdir", space, filepath.Join(data, "global")); err != nil {
		t.Fatal(err)
	}
	w.ask("n1", "CREATE TABLESPACE space LOCATION '"+space+"'") // the nodes share a disk, so n2 finds it filled
	w.file(filepath.Join(data, sign), "")
	if err := markRewind(data); err != nil {
		t.Fatal(err)
	}
	w.run("n2", agents.Start)
	<-w.agents["n2"].holds.Of("db").jobs.Current().Done()
	w.reports("n2", agents.ErrGeneric, "the tablespace "+space+" is not empty")
	if _, err := os.Stat(filepath.Join(data, sign)); err != nil {
		t.Errorf("the data was removed: %v", err)
	}
}
