package kv

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// A snapshot is a sequence of records, each a length and bytes: the summary as JSON, the keys as
// they were before the history, for each change its time as a varint and its new version, the keys
// of an unfinished load, the tree, and that of the load. Keys are protobuf, and trees jute.
type summary struct {
	head
	Sessions []*Session `json:"sessions,omitempty"`
	Keys     int        `json:"keys"`
	Changes  int        `json:"changes"`
	Loading  loading    `json:"loading,omitzero"`
}

// AppendSnapshot renders the store behind b. Equal stores give equal bytes.
func (s *Store) AppendSnapshot(b []byte) ([]byte, error) {
	before := s.Revision
	if len(s.past) > 0 {
		before = s.past[0].Key.ModRevision - 1
	}
	keys := slices.Collect(s.keysAt(Prefix(""), before))
	text, err := json.Marshal(summary{head: s.head, Sessions: slices.Collect(s.Sessions()), Keys: len(keys), Changes: len(s.past), Loading: s.loading})
	if err != nil {
		return nil, fmt.Errorf("snapshot of the store: %w", err)
	}
	size := len(text) + 1024 + int(s.loading.Bytes+s.Tree.Bytes()) - 64*s.Tree.Len() + 256*s.Tree.SessionCount()
	for _, k := range keys {
		size += protowire.SizeBytes(proto.Size(k))
	}
	for _, c := range s.past {
		size += protowire.SizeVarint(uint64(c.At)) + protowire.SizeBytes(proto.Size(c.Key))
	}
	b = protowire.AppendBytes(slices.Grow(b, size), text)
	for i := 0; i < len(keys) && err == nil; i++ {
		b, err = appendKey(b, keys[i])
	}
	for i := 0; i < len(s.past) && err == nil; i++ {
		b, err = appendKey(protowire.AppendVarint(b, uint64(s.past[i].At)), s.past[i].Key)
	}
	for i := 0; i < s.loading.Count && err == nil; i++ {
		b, err = appendKey(b, s.loading.keys[i])
	}
	if b = zkwire.AppendFrame(b, s.Tree); s.loading.tree != nil {
		b = zkwire.AppendFrame(b, s.loading.tree)
	}
	return b, err
}

func appendKey(b []byte, k *Key) ([]byte, error) {
	return proto.MarshalOptions{}.MarshalAppend(protowire.AppendVarint(b, uint64(proto.Size(k))), k)
}

// Restore reads a snapshot.
func Restore(b []byte) (*Store, error) {
	r, s := records{rest: b}, New()
	var sum summary
	if text := r.bytes(); r.err == nil {
		r.err = decodeJSON(text, &sum)
	}
	for i := 0; i < sum.Keys && r.err == nil; i++ {
		s.set(r.key())
	}
	for i := 0; i < sum.Changes && r.err == nil; i++ {
		at := r.number()
		s.record(r.key(), at)
	}
	for s.loading = sum.Loading; len(s.loading.keys) < s.loading.Count && r.err == nil; {
		s.loading.keys = append(s.loading.keys, r.key())
	}
	if s.step(znode.Step{Tree: r.tree(), Jump: true}); s.loading.Znodes > 0 {
		s.loading.tree = r.tree()
	}
	if r.err == nil && (len(r.rest) > 0 || slices.Contains(sum.Sessions, nil)) {
		r.err = errors.New("the snapshot is corrupt: it has extra bytes or an empty session")
	}
	if r.err != nil {
		return nil, fmt.Errorf("the snapshot of the store cannot be read: %w", r.err)
	}
	s.head = sum.head
	for _, session := range sum.Sessions {
		s.sessions.Set(session)
	}
	return s, nil
}

// records reads a snapshot, and keeps the first error.
type records struct {
	rest []byte
	err  error
}

func (r *records) skip(n int) {
	if n < 0 {
		r.rest, r.err = nil, errCutShort
		return
	}
	r.rest = r.rest[n:]
}

func (r *records) number() int64 {
	v, n := protowire.ConsumeVarint(r.rest)
	r.skip(n)
	return int64(v)
}

func (r *records) bytes() []byte {
	b, n := protowire.ConsumeBytes(r.rest)
	r.skip(n)
	return b
}

func (r *records) key() *Key {
	k := &Key{}
	if b := r.bytes(); r.err == nil {
		r.err = proto.Unmarshal(b, k)
	}
	return k
}

func (r *records) tree() *znode.Tree {
	t := znode.New()
	if len(r.rest) < 4 || int(binary.BigEndian.Uint32(r.rest)) > len(r.rest)-4 {
		r.skip(-1)
		return t
	}
	frame := r.rest[:4+binary.BigEndian.Uint32(r.rest)]
	r.skip(len(frame))
	r.err = cmp.Or(r.err, zkwire.Decode(frame[4:], t))
	return t
}
