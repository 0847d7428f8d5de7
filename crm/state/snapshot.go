package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/deflate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Format is the version of the snapshot's form. A binary reads its own and all earlier
// ones, and refuses later ones, which it might misread.
const Format = 1

type snapshot struct {
	Format int    `json:"format"`
	State  *State `json:"state"`

	Stopped stoppedSets `json:"stopped,omitzero"` // only in a compact snapshot
}

// Snapshot renders the state. Equal states give equal bytes.
func (s *State) Snapshot() ([]byte, error) {
	b, err := json.Marshal(snapshot{Format: Format, State: s})
	if err != nil {
		return nil, fmt.Errorf("snapshot of the state: %w", err)
	}
	return b, nil
}

// AppendSnapshot renders the same behind some bytes, with less memory. encoding/json takes four times the size
// of what it renders, so the nodes, which are most of a large state, come first and one by one.
func (s *State) AppendSnapshot(head []byte) ([]byte, error) {
	var failed error
	render := func(v any) []byte {
		b, err := json.Marshal(v)
		failed = cmp.Or(failed, err)
		return b
	}
	parts := [][]byte{head, fmt.Appendf(nil, `{"format":%d,"state":{"nodes":{`, Format)}
	for i, name := range mapkeys.Sorted(s.Nodes) {
		if i > 0 {
			parts = append(parts, []byte(","))
		}
		parts = append(parts, render(name), []byte(":"), render(s.Nodes[name]))
	}
	rest := render(struct {
		*State
		Nodes struct{} `json:"nodes,omitzero"` // hides those of the state
	}{State: s})
	if failed != nil {
		return nil, fmt.Errorf("snapshot of the state: %w", failed)
	}
	return slices.Concat(append(parts, []byte("},"), rest[len("{"):], []byte("}"))...), nil
}

// Restore reads a snapshot, plain or compact.
func Restore(b []byte) (*State, error) {
	if _, compact := deflate.Size(b); compact {
		var err error
		if b, err = deflate.Expand(b); err != nil {
			return nil, fmt.Errorf("the snapshot of the state cannot be read: %w", err)
		}
	}
	var head struct {
		Format int `json:"format"`
	}
	if err := json.Unmarshal(b, &head); err != nil {
		return nil, fmt.Errorf("the snapshot of the state cannot be read: %w", err)
	}
	if head.Format < 1 || head.Format > Format {
		return nil, fmt.Errorf("the snapshot has format %d, but this binary supports formats only up to %d: use the newer binary that wrote it", head.Format, Format)
	}
	snap := snapshot{State: New()}
	if err := decodeStrictly(b, &snap); err != nil {
		return nil, fmt.Errorf("the snapshot of the state cannot be read: %w", err)
	}
	if snap.State == nil || snap.State.Config.Policy == nil {
		return nil, errors.New("the snapshot of the state has no configuration: it is damaged")
	}
	if err := snap.Stopped.restore(snap.State); err != nil {
		return nil, err
	}
	return snap.State, nil
}
