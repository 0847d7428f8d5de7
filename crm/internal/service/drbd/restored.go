package drbd

import (
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// Restored returns the cluster attribute that marks a node's copy of a volume after that node has gone back in time.
//
// DRBD cannot notice such a restore: its generation identifiers do not change while the peers are connected, so it copies
// only the blocks written since the disconnection. A marked copy is not promoted until a full copy has begun.
func Restored(volume, node string) string { return FencePrefix + volume + "@" + node }

// restoredBan returns the constraint for an attribute, or nil unless the attribute marks a copy of the volume.
func restoredBan(v Volume, attribute string) *policy.Location {
	node, marks := strings.CutPrefix(attribute, Restored(v.Name, ""))
	if !marks {
		return nil
	}
	l := Fence{Prefix: "drbd-restored-" + node + "-", Role: "Promoted", Attribute: "#uname", Value: node}.Location(v.Clone)
	l.Rules[0].Conditions[0].Attribute.Operation = "eq"
	return l
}

// Direction reports whether this node is the primary of a volume, or else can copy all data from a primary now.
// DRBD has then compared the generations, and has accepted that primary as its source.
func Direction(events, volume string) (primary, canCopy bool) {
	var source string
	for fields := range records(events, volume) {
		if fields["role"] == "Primary" {
			source = fields["conn-name"]
			primary = primary || source == ""
		}
		if fields["replication"] == "Established" && fields["peer-disk"] == UpToDate && fields["conn-name"] == source {
			canCopy = true
		}
	}
	return primary, canCopy && !primary
}
