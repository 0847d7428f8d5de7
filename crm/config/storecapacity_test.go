package config

import (
	"testing"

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
