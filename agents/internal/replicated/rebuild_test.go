package replicated

import (
	"context"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

func newJob() *Job { return &Job{long: make(chan struct{})} }

func TestARebuildKeepsTheData(t *testing.T) {
	for name, x := range map[string]struct{ asked, answers, interrupted, emptied bool }{
		"an ordinary start":          {answers: true},
		"a rebuild":                  {asked: true, answers: true, emptied: true},
		"no primary answers":         {asked: true},
		"the power failed meanwhile": {interrupted: true, emptied: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := threeNodes{"n2/db-held": "{}"}
				i, tablespace := withRows(t, c, "n2", "new"), rowsIn(t, "more")
				link := filepath.Join(i.Data, "space")
				err := os.Symlink(tablespace, link)
				if x.asked {
					c["n2/db-rebuild"] = "yes"
				}
				if x.interrupted {
					err = errors.Join(err, os.WriteFile(i.movingNote(), nil, 0o600))
				}
				if err := errors.Join(err, i.RebuildIfAsked(t.Context(), newJob(), func() bool { return x.answers }, link)); err != nil {
					t.Fatal(err)
				}
				if emptyFolder(i.Data) != x.emptied || emptyFolder(tablespace) != x.emptied || c["n2/db-held"]+c["n2/db-rebuild"] != "" || exists(i.movingNote()) {
					t.Fatalf("rows %q and %q, attributes %v", rowsOf(i.Data), rowsOf(tablespace), c)
				}
				if kept := keptOn(i); x.emptied && (len(kept) != 1 || rowsOf(kept[0].Path, "data") != "new" || rowsOf(kept[0].Path, "data", "space") != "more") {
					t.Errorf("kept: %v", kept)
				}
			})
		})
	}
}

// online is a cluster in which all nodes are up.
type online struct{ threeNodes }

func (online) Nodes() []Node {
	return []Node{{"n1", "192.0.2.1", true}, {"n2", "192.0.2.2", true}, {"n3", "192.0.2.3", true}}
}

func TestOnlyTheChosenNodeStarts(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		const record = `{"primary":"n1"}`
		c := online{threeNodes{"/redis-db": record, "n1/master-db": PrimaryScore}}
		chosen, other := withRows(t, c, "n2", "new"), withRows(t, c, "n3", "new")
		choose := func(backup string) {
			if err := mentionJSON(t.Context(), c, "", "db-chosen", datagate.Choice{Node: "n2", Record: "redis-db", Backup: backup}); err != nil {
				t.Fatal(err)
			}
		}
		start := func(i Instance) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return i.ObeyChoice(ctx, newJob(), me.Username)
		}
		untouched := func() bool { return rowsOf(chosen.Data) == "new" && c.Attribute("", "redis-db") != "" }

		choose(rowsIn(t, "old"))
		if err := start(chosen); !errors.Is(err, context.DeadlineExceeded) || !untouched() {
			t.Fatalf("beside a running primary: %v", err)
		}
		delete(c.threeNodes, "n1/master-db")
		for _, backup := range []string{t.TempDir(), chosen.Data, "/no/such/directory"} {
			choose(backup)
			if err := start(chosen); err == nil || !strings.Contains(err.Error(), "cannot restore") || !untouched() {
				t.Fatalf("from %s: %v", backup, err)
			}
		}
		choose(rowsIn(t, "old"))
		if err := Write(t.Context(), c, "redis-db", Record{Primary: "n1", End: "9"}); err != nil { // by its demotion
			t.Fatal(err)
		}
		if err := errors.Join(start(chosen), start(chosen)); err != nil || rowsOf(chosen.Data) != "old" || c.Attribute("", "redis-db") != "" {
			t.Fatalf("rows %q, attributes %v: %v", rowsOf(chosen.Data), c, err)
		}
		if kept := keptOn(chosen); len(kept) != 1 || rowsOf(kept[0].Path, "data") != "new" {
			t.Errorf("kept: %v", kept)
		}
		if err := start(other); !errors.Is(err, context.DeadlineExceeded) || chosen.NotFirst() != "" || other.NotFirst() == "" {
			t.Fatalf("before the promotion: %v, %q, %q", err, chosen.NotFirst(), other.NotFirst())
		}
		if err := errors.Join(Write(t.Context(), c, "redis-db", Record{Primary: "n2"}), start(other)); err != nil || c.Attribute("", "db-chosen") != "" {
			t.Errorf("after the promotion: %v, %v", err, c)
		}
	})
}
