package transfer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// store is one in a cluster where nothing happens.
type store struct {
	*kv.Store
	limits settings.Coordination
	pieces int
}

func (s *store) Settings() *settings.Coordination { return &s.limits }
func (*store) Format() uint64                     { return settings.ExtendedFormat }
func (*store) Era() int                           { return 0 }
func (*store) Member(string, uint64) bool         { return true }
func (*store) Off(string, uint64) bool            { return false }
func (*store) Revocations() uint64                { return 0 }
func (*store) Dead(string, uint64) bool           { return false }

func (s *store) do(op kv.Op) kv.Result {
	next, results := s.Apply(kv.Batch{At: 1e12, Ops: []kv.Op{op}}, s, true)
	s.Store = next
	return results[0]
}

func (s *store) put(key, value string, lease int64) {
	s.do(kv.Op{Txn: kv.Single(&pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})})
}

func (s *store) take(_ context.Context, piece kv.Load) (*kv.Loaded, error) {
	if err := kv.CheckLoad(&piece, &s.limits); err != nil {
		return nil, err
	}
	s.pieces++
	r := s.do(kv.Op{Load: &piece})
	return &r.Loaded, r.Err
}

func (s *store) String() string {
	var b strings.Builder
	for k := range s.Keys(kv.Prefix("")) {
		if k.Lease == 0 {
			fmt.Fprintf(&b, "%s=%s\n", k.Key, k.Value)
		}
	}
	return b.String()
}

func filled(keys, size int) *store {
	s := &store{Store: kv.New()}
	s.do(kv.Op{Grant: &kv.Session{ID: 1}})
	s.put("leased", "x", 1)
	s.put("\x00\xff", "", 0)
	for i := range keys {
		s.put(fmt.Sprint("k", i), strings.Repeat("\xfe", size), 0)
	}
	return s
}

func dumped(t testing.TB, s *store) []byte {
	var b bytes.Buffer
	if err := Dump(s.Store, time.UnixMilli(1e12)).Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func restore(ctx context.Context, text []byte, to *store, progress func(int)) error {
	keys, err := Read(bytes.NewReader(text))
	if err == nil {
		_, err = keys.Load(ctx, to.take, kv.Replace, progress)
	}
	return err
}

func TestADumpIsRestoredInPieces(t *testing.T) {
	from, to := filled(500, 1000), filled(600, 1)
	from.put(strings.Repeat("K", kv.MaxKey), strings.Repeat("v", 1<<20), 0)
	if err := restore(t.Context(), dumped(t, from), to, func(int) {}); err != nil || to.String() != from.String() || to.pieces < 4 {
		t.Errorf("%d of %d keys after %d pieces: %v", to.Len(), from.Len(), to.pieces, err)
	}
}

func TestADamagedDumpChangesNothing(t *testing.T) {
	text, to := dumped(t, filled(3, 5)), filled(1, 1)
	before, lines := to.Revision, bytes.SplitAfter(text, []byte("\n"))
	damaged := [][]byte{
		bytes.Replace(text, []byte(`"/v7`), []byte(`"/v8`), 1), bytes.Replace(text, []byte(`"revision":`), []byte(`"revision":1`), 1),
		append(bytes.Clone(text), text...), bytes.Replace(text, lines[0], nil, 1), bytes.Replace(text, lines[2], nil, 1),
		append(bytes.Clone(lines[0]), `{"key":"`+strings.Repeat("A", 2*maxLine)...),
	}
	for n := range len(text) - 1 {
		damaged = append(damaged, text[:n])
	}
	for _, text := range damaged {
		if err := restore(t.Context(), text, to, func(int) {}); !errors.Is(err, ErrDamaged) || to.Revision != before {
			t.Errorf("%.300s: %v", text, err)
		}
	}
	if err := restore(t.Context(), bytes.ReplaceAll(text, []byte(","), []byte(",\r\n  ")), to, func(int) {}); err != nil {
		t.Errorf("another layout: %v", err)
	}
}

func TestAnInterruptedLoadLeavesNoTrace(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	to := filled(1, 1)
	before, _ := to.AppendSnapshot(nil)
	err := restore(ctx, dumped(t, filled(500, 1000)), to, func(int) { interrupt() })
	if after, _ := to.AppendSnapshot(nil); !errors.As(err, new(Unfinished)) || !bytes.Equal(before, after) {
		t.Errorf("%v, with a snapshot of %d bytes in place of %d", err, len(after), len(before))
	}
}

func TestAllPagesAreOfOneRevision(t *testing.T) {
	from, to, pages := filled(1000, 1), &store{Store: kv.New()}, 0
	want := from.String()
	keys, err := Ranger(func(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
		answer := from.do(kv.Op{Txn: kv.Single(r)})
		pages++
		from.put("k999", fmt.Sprint(pages), 0)
		return answer.Txn.Responses[0].GetResponseRange(), answer.Err
	}).Fetch(t.Context(), "")
	if err == nil {
		_, err = keys.Load(t.Context(), to.take, kv.Add, func(int) {})
	}
	if err != nil || to.String() != want || to.Len() != 1001 || keys.Leased != 1 || pages < 4 {
		t.Errorf("%d keys and %d leased ones in %d pages: %v", to.Len(), keys.Leased, pages, err)
	}
}
