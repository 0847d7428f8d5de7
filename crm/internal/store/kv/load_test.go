package kv

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// piece has the keys "NAME=VALUE", each newer than the next.
func piece(id int64, mode LoadMode, before int, keys ...string) Op {
	l := &Load{ID: id, Mode: mode, Before: before}
	for i, text := range keys {
		key, value, _ := strings.Cut(text, "=")
		l.Keys = append(l.Keys, Saved{[]byte(key), []byte(value), int64(50 - before - i), 60, 1, nil})
	}
	return Op{Load: l}
}

func last(op Op, from Source) Op {
	op.Load.Finish = &from
	return op
}

func (b *bench) has(want string) {
	var got []string
	for k := range b.Keys(Prefix("")) {
		got = append(got, fmt.Sprintf("%s=%s", k.Key, k.Value))
	}
	if strings.Join(got, " ") != want {
		b.t.Fatalf("the store has %q, want %q", got, want)
	}
}

func TestALoadAppearsWholeAndSparesSessions(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	b.do(put("a", "newer"))
	b.do(put("z", "later"))
	b.do(Op{Grant: &Session{ID: 1, Guard: &Guard{Lock: "l", Node: "n1", Holder: "job"}}})
	b.do(Op{Grant: &Session{ID: 2}})
	b.do(Op{Txn: Single(&pb.PutRequest{Key: []byte("m"), Value: []byte("alive"), Lease: 2})})
	holder, before, watches, w := b.Queue("l")[0], b.Revision, NewWatches(b.Store), &Watch{Span: Prefix("q"), Wake: func() {}}
	watches.Add(w)
	watches.Next(w)

	b.do(piece(7, Replace, 0, "a=old", "b=old"))
	b.has("a=newer l/1=job m=alive z=later")
	snapshot, err := b.AppendSnapshot(nil) // a member that begins here must come to the same store
	if err == nil {
		b.Store, err = Restore(snapshot)
	}
	if again, _ := b.AppendSnapshot(nil); err != nil || !bytes.Equal(again, snapshot) {
		t.Fatalf("the snapshot changes an unfinished load: %v", err)
	}
	done := b.do(last(piece(7, Replace, 2, "l/1=thief", "m=old"), Source{60, b.now})).Loaded
	b.has("a=old b=old l/1=job m=alive")

	first, second := b.Get([]byte("b")), b.Get([]byte("a"))
	if want := (Loaded{b.Revision, 2, 1, 2, 0, 0}); done != want || b.Queue("l")[0].CreateRevision != holder.CreateRevision || b.SessionCount() != 2 {
		t.Errorf("%+v, want %+v, with the lock %v", done, want, b.Queue("l"))
	}
	if first.CreateRevision <= max(before, 60) || second.CreateRevision <= first.CreateRevision || second.ModRevision > b.Revision || second.Version != 2 {
		t.Errorf("revisions went back or lost their order: %v, %v", first, second)
	}
	if watches.Advance(b.Store); watches.Next(w).Compacted == 0 {
		t.Error("a watch goes on as if nothing had changed")
	}
}

func TestALoadThatFailsLeavesNothing(t *testing.T) {
	source := Source{60, 1}
	large := "s/1=" + strings.Repeat("x", 5<<10)
	for name, story := range map[string]func(*bench){
		"it would overwrite": func(b *bench) { b.refuses(piece(1, Add, 1, "k=other"), codes.AlreadyExists) },
		"a key came meanwhile": func(b *bench) {
			b.do(put("a", "meanwhile"))
			b.refuses(last(piece(1, Add, 1), source), codes.AlreadyExists)
			b.do(del(Span{Key: []byte("a")}))
		},
		"a key comes twice": func(b *bench) { b.refuses(piece(1, Add, 1, "a=1"), codes.InvalidArgument) },
		"a piece is lost":   func(b *bench) { b.refuses(last(piece(1, Add, 2), source), codes.Aborted) },
		"a space is full":   func(b *bench) { b.refuses(last(piece(1, Add, 1, large), source), codes.ResourceExhausted) },
		"the store is full": func(b *bench) { b.refuses(piece(1, Add, 1, large+large), codes.ResourceExhausted) },
		"another begins":    func(b *bench) { b.do(piece(2, Add, 0, "b=1")) },
		"it is cancelled":   func(b *bench) { b.do(Op{Load: &Load{ID: 1, Cancel: true}}) },
		"its client is gone": func(b *bench) {
			b.now += loadTimeout.Milliseconds() + 1
			b.do(put("k", "own"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 8 << 10}, Spaces: []settings.Space{{Prefix: "s/", Limits: settings.Limits{Quota: 4 << 10}}}})
			b.do(put("k", "own"))
			b.do(piece(1, Add, 0, "a=1"))
			story(b)
			b.refuses(last(piece(1, Add, 1), source), codes.Aborted)
			b.has("k=own")
		})
	}
}

// Each cluster is built anew from a backup, a second after the one before has given out its last token.
func TestTokensGrowFromClusterToCluster(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	for _, backup := range []Source{{60, b.now - 5000}, {b.now<<10 + 1<<32, b.now}, {1 << 55, b.now}} {
		token := backup.Revision
		for range 3 {
			b.Store = New()
			for range 2 {
				b.now += 1000
				b.do(last(piece(1, Replace, 0, "a=1"), backup))
				if got := b.Get([]byte("a")).CreateRevision; got <= token {
					t.Fatalf("%+v: the token %d follows %d", backup, got, token)
				}
				for range 100 {
					token = b.do(put("a", "2")).Revision
				}
			}
		}
	}
}

func TestBadPiecesStayOutOfTheLog(t *testing.T) {
	half := strings.Repeat("x", 600<<10)
	for _, op := range []Op{
		piece(1, Add, 0, "=1"), piece(1, Add, 0, half+"="+half+half), piece(1, Add, 0, "a="+half, "b="+half),
		piece(1, "merge", 0), last(piece(1, Add, 0), Source{1 << 62, 1}), last(piece(1, Add, 0), Source{2, 0}),
		{Load: &Load{Mode: Add, Keys: []Saved{{Key: []byte("a")}}}},
	} {
		if CheckLoad(op.Load, &settings.Coordination{}) == nil {
			t.Errorf("%.40v passes", op.Load)
		}
	}
	if err := CheckLoad(piece(1, Add, 0, strings.Repeat("k", MaxKey)+"="+strings.Repeat("x", settings.DefaultRequestLimit-MaxKey)).Load, &settings.Coordination{}); err != nil {
		t.Errorf("the largest key: %v", err)
	}
}
