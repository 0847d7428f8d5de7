// Package restore keeps a DRBD disk that went back in time from being trusted.
//
// DRBD's generation identifiers change only when a connection ends. It therefore takes an earlier snapshot of the same
// generation for the current disk, and copies only the blocks that were written since the disconnection. Three pieces of
// evidence reveal such a snapshot:
//
//   - While DRBD writes, each node raises a counter on its system disk, and its peer remembers the highest value.
//   - When a volume stops, its node takes a fingerprint of the backing disk, which must match at the next start.
//   - After a crash there is no fingerprint, and the counter misses the last writes. DRBD then compares all data,
//     and a crashed primary first takes the recently written areas from a peer that has stayed up.
//
// If both nodes crash before the counter has risen, the disks differ as they do after interrupted writes, and nothing
// shows which is newer. Only a counter in DRBD's own write path could close this gap.
//
// Whether the restored disk may be overwritten is then read from DRBD's metadata on that disk.
package restore

import (
	"maps"
	"strings"
)

// HeldPrefix, followed by the name of a volume, is a node attribute. It names the peer while the node's restored disk
// is waiting for an operator's decision.
const HeldPrefix = "holdfast-restored-drbd-"

// Record is what a node stores and tells its peers.
type Record struct {
	Count  uint64            `json:"count"`
	Seen   map[string]uint64 `json:"seen"`   // the highest count of each peer
	Copies map[string]Copy   `json:"copies"` // by volume
}

// Copy describes a node's disk of one volume.
type Copy struct {
	Fingerprint string `json:"fingerprint,omitempty"` // of a stopped volume, until it is compared with the disk
	Restored    bool   `json:"restored,omitempty"`    // the disk went back in time
	Discarded   bool   `json:"discarded,omitempty"`   // the disk was invalidated, so the peer's restored disk counts
	Unverified  bool   `json:"unverified,omitempty"`  // the node has crashed, and the disk has not been compared since
}

func (r Record) clone() Record {
	c := Record{r.Count, map[string]uint64{}, map[string]Copy{}}
	maps.Copy(c.Seen, r.Seen)
	maps.Copy(c.Copies, r.Copies)
	return c
}

// learn takes in the record of a peer.
func (r *Record) learn(self, peer string, theirs Record, volumes []string) {
	r.Seen[peer] = max(r.Seen[peer], theirs.Count)
	for _, v := range volumes {
		mine := r.Copies[v]
		switch {
		case r.Count < theirs.Seen[self]:
			mine = Copy{Restored: true}
		case theirs.Copies[v].Discarded:
			mine.Restored = false
		}
		mine.Discarded = mine.Discarded && theirs.Copies[v].Restored
		r.Copies[v] = mine
	}
	r.Count = max(r.Count, theirs.Seen[self])
}

// disk is what DRBD says of the local copy of a volume.
type disk struct {
	inconsistent bool
	ownWrites    bool // it is the primary, or was written while it was disconnected
	wasPrimary   bool // it was the primary when its metadata was last written
}

// parseDisk reads the output of 'drbdadm get-gi' and 'drbdadm role'. The first has a line CURRENT:BITMAP:HISTORY:HISTORY:
// CONSISTENT:UP-TO-DATE:PRIMARY:… for each device. The lowest bit of an identifier is a flag.
func parseDisk(identifiers, role string) disk {
	d := disk{ownWrites: strings.HasPrefix(role, "Primary")}
	for line := range strings.Lines(identifiers) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) > 6 {
			bitmap := strings.TrimLeft(fields[1], "0")
			d.ownWrites = d.ownWrites || bitmap != "" && bitmap != "1"
			d.inconsistent = d.inconsistent || fields[4] == "0"
			d.wasPrimary = d.wasPrimary || fields[6] == "1"
		}
	}
	return d
}

type verdict int

const (
	wait    verdict = iota // for the peer
	discard                // copy everything from the peer
	hold                   // until an operator invalidates one of the disks
)

// decide handles a volume of which at least one disk is restored. A restored disk without writes of its own holds a
// state that the peer has had too, so the peer has all of its writes, unless the peer's disk is restored as well.
func decide(mine, theirs Copy, d disk) verdict {
	switch {
	case mine.Discarded:
		return wait
	case d.inconsistent:
		return discard
	case !mine.Restored || theirs.Fingerprint != "":
		return wait
	case d.ownWrites || theirs.Restored:
		return hold
	}
	return discard
}
