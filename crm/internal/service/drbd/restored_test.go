package drbd

import (
	"fmt"
	"testing"
)

func TestARestoredCopyIsOverwrittenOnlyByACurrentPrimary(t *testing.T) {
	for _, c := range []struct {
		own, peer, replication, peerDisk string
		primary, canCopy                 bool
	}{
		{"Secondary", "Primary", "Established", UpToDate, false, true},
		{"Secondary", "Primary", "SyncTarget", UpToDate, false, false},
		{"Secondary", "Primary", "Established", "Diskless", false, false},
		{"Secondary", "Secondary", "Established", UpToDate, false, false},
		{"Secondary", "Unknown", "Off", "DUnknown", false, false},
		{"Primary", "Secondary", "Established", UpToDate, true, false},
	} {
		events := fmt.Sprintf(`exists resource name:v role:%s
exists connection name:v conn-name:peer role:%s
exists peer-device name:v conn-name:peer replication:%s peer-disk:%s`, c.own, c.peer, c.replication, c.peerDisk)
		if primary, canCopy := Direction(events, "v"); primary != c.primary || canCopy != c.canCopy {
			t.Errorf("%+v: primary %v, can copy %v", c, primary, canCopy)
		}
	}
}
