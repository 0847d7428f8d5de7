package settings

import (
	"testing"
)

func TestNeedsExtendedFormat(t *testing.T) {
	for c, want := range map[*Coordination]bool{
		nil:                 false,
		{}:                  false,
		{Spaces: []Space{}}: false,
		{Limits: Limits{Quota: 256 << 20, WritesPerSecond: 1}}:   false,
		{Spaces: []Space{{Prefix: "a", Clients: []string{"b"}}}}: false,
		{ZooKeeper: &ZooKeeper{Port: 2181}}:                      false,
		{Limits: Limits{Quota: 256<<20 + 1}}:                     true,
		{Spaces: []Space{{Limits: Limits{Quota: 1 << 30}}}}:      true,
		{Capacity: Capacity{History: 1}}:                         true,
		{Etcd: &EtcdPorts{Port: 2379}}:                           true,
	} {
		if got := c.NeedsExtendedFormat(); got != want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
