package pgbackrest

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"
)

// At time 300, a restore has returned to 0/50 on timeline 1, and so abandoned the backup "late".
var restored = Repository{Stanza: "db", Run: func(_ context.Context, _ string, args ...string) (string, error) {
	switch {
	case slices.Contains(args, "info"):
		return `[{"db": [{"id": 1}, {"id": 2, "version": "15", "system-id": 7642012345678901234}], "backup": [
			{"label": "before-upgrade", "database": {"id": 1}, "timestamp": {"stop": 50}, "archive": {"stop": "00000001"}, "lsn": {"stop": "0/1"}},
			{"label": "early", "database": {"id": 2}, "timestamp": {"stop": 100}, "archive": {"stop": "00000001"}, "lsn": {"stop": "0/40"}},
			{"label": "late", "database": {"id": 2}, "timestamp": {"stop": 200}, "archive": {"stop": "00000001"}, "lsn": {"stop": "0/60"}}]}]`, nil
	case slices.Contains(args, "repo-ls"):
		return `{"00000002.history": {"time": 300}, "00000004.history": {"time": 500}}`, nil
	}
	return "1\t0/50\tbefore a time\n", nil
}}

func TestABackupMustLeadToTheTimelineOfItsTarget(t *testing.T) {
	c, err := restored.contents(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for seconds, want := range map[int64]string{90: "", 150: "early", 250: "late", 350: "early"} {
		at := time.Unix(seconds, 0)
		if b, _ := restored.newest(t.Context(), c, c.timelineAt(at), at); b.Label != want {
			t.Errorf("the backup for time %d is %q, want %q", seconds, b.Label, want)
		}
	}
}

func TestAReplicaIsNotCopiedFromABackupThatWouldDiverge(t *testing.T) {
	for system, want := range map[string]string{"1": "another database", "7642012345678901234": "leads to timeline 2"} {
		if err := restored.Copy(t.Context(), t.TempDir(), system, 4); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
