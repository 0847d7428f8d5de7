package drbd

import (
	"iter"
	"strings"
)

// ReplicaPrefix, followed by the name of a volume, is the node attribute that holds that node's [Replica].
const ReplicaPrefix = "holdfast-drbd-"

// DRBD's names for the healthy states.
const (
	UpToDate  = "UpToDate"
	Connected = "Connected"
)

// Suspended replaces the state of the connection while the kernel holds back all writes to the volume.
const Suspended = "Suspended"

// Unverified replaces the state UpToDate from a node's crash until its disk has been compared with the peer's.
const Unverified = "Unverified"

// Replica is the state of a volume on one node. Of several disks or connections, an unhealthy one counts.
// The zero value means that the state is unknown.
type Replica struct{ Disk, Connection string }

// String is the value of the node attribute.
func (r Replica) String() string { return strings.TrimSpace(r.Disk + " " + r.Connection) }

// ReplicaOf reads a volume's state from the attributes of a node.
func ReplicaOf(attributes map[string]string, volume string) (r Replica) {
	r.Disk, r.Connection, _ = strings.Cut(attributes[ReplicaPrefix+volume], " ")
	return r
}

// records yields the fields of each line about a volume, from the output of 'drbdsetup events2 --now all'.
func records(events, volume string) iter.Seq[map[string]string] {
	return func(yield func(map[string]string) bool) {
		for line := range strings.Lines(events) {
			fields := map[string]string{}
			for word := range strings.FieldsSeq(line) {
				key, value, _ := strings.Cut(word, ":")
				fields[key] = value
			}
			if fields["name"] == volume && !yield(fields) {
				return
			}
		}
	}
}

// ParseEvents reads the state of a volume. It ignores the nodes of DRBD 9 that are configured without a disk.
func ParseEvents(output, volume string) (r Replica) {
	clients := map[string]bool{}
	for fields := range records(output, volume) {
		if fields["peer-client"] == "yes" {
			clients[fields["conn-name"]] = true
		}
	}
	for fields := range records(output, volume) {
		if fields["client"] == "yes" || clients[fields["conn-name"]] {
			continue
		}
		if reason := fields["suspended"]; reason != "" && reason != "no" {
			r.Connection = Suspended
		}
		if disk := fields["disk"]; disk != "" && (r.Disk == "" || r.Disk == UpToDate) {
			r.Disk = disk
		}
		if link := fields["connection"]; link != "" && (r.Connection == "" || r.Connection == Connected) {
			r.Connection = link
		}
	}
	if r.Disk == "" {
		return Replica{}
	} else if r.Connection == "" {
		r.Connection = "StandAlone"
	}
	return r
}

// Sync is what a comparison of two disks needs to know about a volume.
type Sync struct {
	Idle    bool // all disks are connected and up to date, and DRBD is neither copying nor comparing them
	Differs bool // some blocks are marked as out of sync
	Primary bool
}

// ParseSync reads the output of 'drbdsetup events2 --now --statistics all'.
func ParseSync(output, volume string) (s Sync) {
	s.Idle = ParseEvents(output, volume) == Replica{UpToDate, Connected}
	for fields := range records(output, volume) {
		s.Primary = s.Primary || fields["role"] == "Primary" && fields["conn-name"] == ""
		if replication := fields["replication"]; replication != "" && fields["peer-client"] != "yes" {
			s.Idle = s.Idle && replication == "Established" && fields["peer-disk"] == UpToDate
			s.Differs = s.Differs || fields["out-of-sync"] != "0"
		}
	}
	return s
}
