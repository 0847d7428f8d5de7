package lane

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Cluster is the cluster's state at one entry of the log, as a [kv.Cluster].
type Cluster struct {
	State      *state.State
	Recoveries int
	LogFormat  uint64
}

var defaults = &settings.Coordination{}

// Settings implements [kv.Cluster].
func (c Cluster) Settings() *settings.Coordination {
	if own := c.State.Config.Cluster.Coordination; own != nil {
		return own
	}
	return defaults
}

// Era implements [kv.Cluster].
func (c Cluster) Era() int { return c.Recoveries }

// Format implements [kv.Cluster].
func (c Cluster) Format() uint64 { return c.LogFormat }

// Revocations implements [kv.Cluster].
func (c Cluster) Revocations() uint64 { return c.State.Revocations }

// Member implements [kv.Cluster].
func (c Cluster) Member(node string, boot uint64) bool {
	n := c.State.Nodes[node]
	return n != nil && n.Phase == state.PhaseMember && n.Boot == boot
}

// Off implements [kv.Cluster]. The commands of a node do not outlive its watchdog lease.
func (c Cluster) Off(node string, boot uint64) bool {
	n := c.State.Nodes[node]
	return n == nil || n.Watchdog.Expired && n.Boot == boot || c.Dead(node, boot)
}

// Dead implements [kv.Cluster]. A node that is only cut off from its disks runs on, and so does one that has left.
func (c Cluster) Dead(node string, boot uint64) bool {
	n := c.State.Nodes[node]
	return n != nil && (n.Boot > boot || n.Fenced && slices.ContainsFunc(c.State.FenceLog, func(f state.FenceRecord) bool {
		return f.Target == node && f.OK && f.Receipt != nil && f.Receipt.Class.Dead() && f.Receipt.Covers(boot)
	}))
}

// Concerns says whether the store must follow the cluster's own entry that has led to this state.
// recoveries is their number at the last entry that the store has seen.
func (c Cluster) Concerns(recoveries int) bool {
	return c.Recoveries != recoveries || c.State.Changed["nodes"] == c.State.Index
}

// Matches reports whether another state gives the store the same answers.
func (c Cluster) Matches(s *state.State) bool {
	other := Cluster{State: s}
	return c.Revocations() == other.Revocations() && reflect.DeepEqual(c.Settings(), other.Settings()) && maps.EqualFunc(c.State.Nodes, s.Nodes, func(a, b *state.Node) bool {
		return a.Boot == b.Boot && a.Watchdog.Expired == b.Watchdog.Expired && c.Member(a.Name, a.Boot) == other.Member(a.Name, a.Boot) && c.Dead(a.Name, a.Boot) == other.Dead(a.Name, a.Boot)
	})
}

// A snapshot with a store is this magic, the length of the state's snapshot as a varint, that
// snapshot, and the store's. Without a store in use it is the state's alone, as older programs read it.
var magic = []byte("HFDATA1\n")

// Snapshot adds a store to the snapshot of a state, which is b[at:]. It does not change b.
func Snapshot(b []byte, at int, s *kv.Store) ([]byte, error) {
	if !s.InUse {
		return b, nil
	}
	return s.AppendSnapshot(slices.Concat(b[:at], []byte(magic), binary.AppendUvarint(nil, uint64(len(b)-at)), b[at:]))
}

// Split takes a snapshot apart. ofStore is nil if no store was in use.
func Split(snapshot []byte) (ofState, ofStore []byte, err error) {
	rest, ok := bytes.CutPrefix(snapshot, magic)
	if !ok {
		return snapshot, nil, nil
	}
	size, n := binary.Uvarint(rest)
	if n <= 0 || size >= uint64(len(rest)-n) {
		return nil, nil, errors.New("the snapshot is truncated")
	}
	return rest[n:][:size], rest[n:][size:], nil
}
