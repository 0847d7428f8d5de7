package kv

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	out := bytes.NewBuffer(slices.Grow(b, int(s.Bytes()+s.past.bytes()+s.loading.Bytes)))
	err := s.WriteSnapshot(out)
	return out.Bytes(), err
}

// WriteSnapshot streams the bytes of AppendSnapshot to a writer, which should be buffered.
func (s *Store) WriteSnapshot(to io.Writer) error {
	before := s.Revision
	if len(s.past) > 0 {
		before = s.past[0].Key.ModRevision - 1
	}
	keys := slices.Collect(s.keysAt(Prefix(""), before))
	text, err := json.Marshal(summary{head: s.head, Sessions: slices.Collect(s.Sessions()), Keys: len(keys), Changes: len(s.past), Loading: s.loading})
	if err != nil {
		return fmt.Errorf("snapshot of the store: %w", err)
	}
	w := recordWriter{to: to}
	w.number(int64(len(text)))
	w.write(text)
	for _, k := range keys {
		w.key(k)
	}
	for _, c := range s.past {
		w.number(c.At)
		w.key(c.Key)
	}
	for _, k := range s.loading.keys[:s.loading.Count] {
		w.key(k)
	}
	if zkwire.StreamFrame(s.Tree, w.write); s.loading.tree != nil {
		zkwire.StreamFrame(s.loading.tree, w.write)
	}
	return w.err
}

// recordWriter writes a snapshot, and keeps the first error.
type recordWriter struct {
	to     io.Writer
	buffer []byte
	err    error
}

func (w *recordWriter) write(b []byte) {
	if w.err == nil {
		_, w.err = w.to.Write(b)
	}
}

func (w *recordWriter) number(n int64) { w.write(protowire.AppendVarint(w.buffer[:0], uint64(n))) }

func (w *recordWriter) key(k *Key) {
	if w.err == nil {
		w.buffer, w.err = appendKey(w.buffer[:0], k)
		w.write(w.buffer)
	}
}

func appendKey(b []byte, k *Key) ([]byte, error) {
	return proto.MarshalOptions{}.MarshalAppend(protowire.AppendVarint(b, uint64(proto.Size(k))), k)
}

// Restore reads a snapshot.
func Restore(b []byte) (*Store, error) { return ReadSnapshot(bytes.NewReader(b), int64(len(b)), New()) }

// ReadSnapshot reads a snapshot of size bytes. The result shares unchanged keys with the store
// that it replaces, because both are in memory for a while.
func ReadSnapshot(from io.Reader, size int64, replaced *Store) (*Store, error) {
	r, s := recordReader{from: bufio.NewReaderSize(from, int(min(size, 256<<10))), size: size, replaced: replaced}, New()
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
	if r.err == nil && (!r.atEnd() || slices.Contains(sum.Sessions, nil)) {
		r.err = errors.New("the snapshot is corrupt: it has extra bytes or an empty session")
	}
	if r.err != nil {
		return nil, fmt.Errorf("the snapshot of the store cannot be read: %w", r.err)
	}
	s.head = sum.head
	for _, session := range sum.Sessions {
		s.sessions.Set(session)
		s.countSession(session, 1)
	}
	return s, nil
}

// recordReader reads a snapshot, and keeps the first error.
type recordReader struct {
	from     *bufio.Reader
	size     int64 // of the snapshot, which bounds each record
	replaced *Store
	buffer   []byte
	err      error
}

func (r *recordReader) note(err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errCutShort
	}
	r.err = cmp.Or(r.err, err)
}

func (r *recordReader) atEnd() bool {
	_, err := r.from.Peek(1)
	return errors.Is(err, io.EOF)
}

func (r *recordReader) number() int64 {
	v, err := binary.ReadUvarint(r.from)
	r.note(err)
	return int64(v)
}

// fits reports whether a record of n bytes can be read.
func (r *recordReader) fits(n int64) bool {
	if n < 0 || n > r.size {
		r.note(errCutShort)
	}
	return r.err == nil
}

// bytes returns the next record, which is valid until the next call.
func (r *recordReader) bytes() []byte {
	n := r.number()
	if !r.fits(n) {
		return nil
	}
	r.buffer = slices.Grow(r.buffer[:0], int(n))[:n]
	_, err := io.ReadFull(r.from, r.buffer)
	r.note(err)
	return r.buffer
}

func (r *recordReader) key() *Key {
	k := &Key{}
	if b := r.bytes(); r.err == nil {
		r.err = proto.Unmarshal(b, k)
	}
	if old, ok := r.replaced.keys.Lookup(k); ok && old.ModRevision == k.ModRevision && proto.Equal(old, k) {
		return old
	}
	return k
}

func (r *recordReader) tree() *znode.Tree {
	t, size := znode.New(), uint32(0)
	if r.note(binary.Read(r.from, binary.BigEndian, &size)); r.fits(int64(size)) {
		r.note(zkwire.DecodeStream(r.from, int64(size), t))
	}
	return t
}
