package config

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func TestStoreCapacityIsParsedAndPrinted(t *testing.T) {
	text := `coordination {
  max-request-size = "2MiB"
  max-txn-ops      = 200
  max-leases       = 3
  max-watches      = 4
  history          = "1h"
}`
	want := settings.Capacity{MaxRequestSize: 2 << 20, MaxTxnOps: 200, MaxLeases: 3, MaxWatches: 4, History: 3600}
	for range 2 {
		d, found := decodeText(text, Options{})
		if found.HasErrors() || d.Cluster.Coordination.Capacity != want {
			t.Fatalf("%s\ngives %+v: %s", text, d.Cluster.Coordination, found)
		}
		text = string(Encode(d, "a.hcl").Text)
	}
	for _, wrong := range []string{`max-request-size = "6MiB"`, `max-txn-ops = 127`, `max-leases = 0`, `max-watches = -1`, `history = "1500ms"`} {
		if _, found := decodeText("coordination { "+wrong+" }", Options{}); !found.HasErrors() {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

func TestALargeStoreNeedsALongWatchdogTimeout(t *testing.T) {
	for _, c := range []struct {
		quota, watchdog string
		warns           bool
	}{
		{"256MiB", `fence "watchdog" "w" {}`, false},
		{"257MiB", `fence "watchdog" "w" {}`, true},
		{"1GiB", `fence "watchdog" "w" { timeout = 30 }`, false},
		{"1GiB", "cluster \"c\" {\n watchdog { timeout = \"29s\" }\n}", true},
		{"1GiB", "", false},
	} {
		_, found := decodeText(fmt.Sprintf("coordination { quota = %q }\n%s", c.quota, c.watchdog), Options{})
		if slices.ContainsFunc(found, func(d Diagnostic) bool { return d.Code == syntax.ShortWatchdog }) != c.warns {
			t.Errorf("%+v: %s", c, found)
		}
	}
}
