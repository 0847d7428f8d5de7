package daemon

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestAReplayArmsNoWatchdogOfAnOldConfiguration(t *testing.T) {
	old := state.New()
	old.Config.Cluster.WatchdogMS = 5000
	old.Nodes = map[string]*state.Node{"n1": {Boot: 1}}
	record := selfFencingRecord(filepath.Join(t.TempDir(), "record"))
	if got := record.duringReplay(old, "n1", 2); got != (selfFencing{}) {
		t.Errorf("after a boot: %+v", got)
	}
	if got := record.duringReplay(old, "n1", 1); got.timeout != 5*time.Second {
		t.Errorf("after an upgrade: %+v", got)
	}
	for _, want := range []selfFencing{{}, {"n1", "/dev/a /dev/b", "/dev/watchdog1", time.Minute, true, true}} {
		if err := record.write(want); err != nil {
			t.Fatal(err)
		}
		if got := record.duringReplay(old, "n1", 1); got != want {
			t.Errorf("after a restart: %+v, want %+v", got, want)
		}
	}
}
