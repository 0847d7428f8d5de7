package kv

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// bench is a store with the cluster around it.
type bench struct {
	*Store
	t        interface{ Fatalf(string, ...any) }
	settings *settings.Coordination
	era      int
	off      map[string]bool
	now      int64
}

func newBench(t interface{ Fatalf(string, ...any) }, c settings.Coordination) *bench {
	return &bench{Store: New(), t: t, settings: &c, off: map[string]bool{}, now: 1_800_000_000_000}
}

type around struct{ *bench }

func (a around) Settings() *settings.Coordination  { return a.settings }
func (around) Format() uint64                      { return settings.ExtendedFormat }
func (a around) Era() int                          { return a.era }
func (a around) Member(node string, _ uint64) bool { return !a.off[node] }
func (a around) Off(node string, _ uint64) bool    { return a.off[node] }
func (around) Revocations() uint64                 { return 0 }
func (a around) Dead(node string, _ uint64) bool   { return a.off[node] }

// try sends an operation through its encoding.
func (b *bench) try(op Op) Result {
	encoded, err := op.Encode()
	batch, err2 := DecodeBatch(EncodeBatch(b.now, encoded))
	if err != nil || err2 != nil {
		b.t.Fatalf("%v, %v", err, err2)
	}
	next, results := b.Apply(batch, around{b}, true)
	b.Store = next
	return results[0]
}

func (b *bench) do(op Op) Result {
	r := b.try(op)
	if r.Err != nil {
		b.t.Fatalf("%+v: %v", op, r.Err)
	}
	return r
}

func (b *bench) refuses(op Op, code codes.Code) {
	before := b.Revision
	if err := b.try(op).Err; status.Code(err) != code || b.Revision != before {
		b.t.Fatalf("got %v at revision %d, want %v at %d", err, b.Revision, code, before)
	}
}

func put(key, value string) Op {
	return Op{Txn: Single(&pb.PutRequest{Key: []byte(key), Value: []byte(value)})}
}

func del(span Span) Op {
	return Op{Txn: Single(&pb.DeleteRangeRequest{Key: span.Key, RangeEnd: span.End})}
}

// twin keeps every revision whole.
type twin []map[string]string

func (tw twin) read(span Span, revision int64) (out []string) {
	for _, k := range slices.Sorted(maps.Keys(tw[revision])) {
		if span.Has([]byte(k)) {
			out = append(out, k+"="+tw[revision][k])
		}
	}
	return out
}

// events compares neighbouring revisions. No two puts have the same value.
func (tw twin) events(span Span, from int64) (out []string) {
	for r := max(from, 2); r < int64(len(tw)); r++ {
		both := maps.Clone(tw[r-1])
		maps.Copy(both, tw[r])
		for _, k := range slices.Sorted(maps.Keys(both)) {
			if span.Has([]byte(k)) && tw[r][k] != tw[r-1][k] {
				out = append(out, fmt.Sprintf("%d %s %s>%s", r, k, tw[r-1][k], tw[r][k]))
			}
		}
	}
	return out
}

type watcher struct {
	Watch
	start int64
	woken bool
	seen  []string
}

func TestHistoryWatchesAndSnapshotsAgreeWithATwin(t *testing.T) {
	keys := rapid.StringMatching(`[abc][ab]?`)
	spans := rapid.Custom(func(t *rapid.T) Span {
		key := keys.Draw(t, "key")
		return rapid.SampledFrom([]Span{{Key: []byte(key)}, Prefix(key), {[]byte(key), []byte{0}}, Prefix("")}).Draw(t, "span")
	})
	rapid.Check(t, func(t *rapid.T) {
		b, tw := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 8 << 10}, Capacity: settings.Capacity{History: 200}}), twin{{}, {}}
		watches, watchers := NewWatches(b.Store), []*watcher{}
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				next, key := maps.Clone(tw[len(tw)-1]), keys.Draw(t, "key")
				next[key], tw = fmt.Sprint(len(tw)), append(tw, next)
				b.do(put(key, next[key]))
			},
			"delete": func(t *rapid.T) {
				next, span := maps.Clone(tw[len(tw)-1]), spans.Draw(t, "span")
				if maps.DeleteFunc(next, func(k, _ string) bool { return span.Has([]byte(k)) }); len(next) < len(tw[len(tw)-1]) {
					tw = append(tw, next)
				}
				b.do(del(span))
			},
			"time passes": func(*rapid.T) { b.now += (4 * time.Minute).Milliseconds() },
			"restore": func(t *rapid.T) {
				first, _ := b.AppendSnapshot(nil)
				restored, err := Restore(first)
				if err != nil {
					t.Fatal(err)
				}
				if again, _ := restored.AppendSnapshot(nil); !bytes.Equal(first, again) || restored.Used("") != b.Used("") {
					t.Fatal("the snapshot reads as another store")
				}
				b.Store = restored
			},
			"watch": func(t *rapid.T) {
				watches.Advance(b.Store)
				w := &watcher{start: rapid.Int64Range(1, b.Revision+3).Draw(t, "from"), woken: true}
				w.Watch = Watch{Span: spans.Draw(t, "span"), From: w.start, Previous: true, Wake: func() { w.woken = true }}
				watches.Add(&w.Watch)
				watchers = append(watchers, w)
			},
			"resume": func(t *rapid.T) {
				span := spans.Draw(t, "span")
				for from := int64(1); from <= b.Revision; from++ {
					next, want := b.Resume(span, from), tw.events(span, from)
					quiet := len(want) <= len(tw.events(span, b.Compacted))
					if !slices.Equal(tw.events(span, next), want) || quiet && next < b.Compacted {
						t.Fatalf("a watch from %d resumes at %d, and should see %v", from, next, want)
					}
				}
			},
			"deliver": func(t *rapid.T) {
				watches.Advance(b.Store)
				watchers = slices.DeleteFunc(watchers, func(w *watcher) bool { return w.deliver(t, watches, tw) })
			},
			"": func(t *rapid.T) {
				span, revision := spans.Draw(t, "span"), rapid.Int64Range(max(b.Compacted, 1), b.Revision).Draw(t, "revision")
				answer, err := b.Read(Single(&pb.RangeRequest{Key: span.Key, RangeEnd: span.End, Revision: revision}))
				var got []string
				for _, k := range answer.GetResponses()[0].GetResponseRange().GetKvs() {
					got = append(got, fmt.Sprintf("%s=%s", k.Key, k.Value))
				}
				if want := tw.read(span, revision); err != nil || !slices.Equal(got, want) || b.Revision != int64(len(tw)-1) {
					t.Fatalf("at %d of %d: got %v (%v), want %v", revision, b.Revision, got, err, want)
				}
			},
		})
	})
}

// deliver asks for news only if the watch was woken, and says whether it has ended.
func (w *watcher) deliver(t *rapid.T, watches *Watches, tw twin) (ended bool) {
	if w.woken {
		news := watches.Next(&w.Watch)
		if w.woken = news.More; news.Compacted != 0 {
			watches.Remove(&w.Watch)
			return true
		}
		for _, e := range news.Events {
			w.seen = append(w.seen, fmt.Sprintf("%d %s %s>%s", e.Kv.ModRevision, e.Kv.Key, e.PrevKv.GetValue(), e.Kv.Value))
		}
	}
	if want := tw.events(w.Span, w.start); !slices.Equal(w.seen, want) {
		t.Fatalf("a watch from %d has seen %v, want %v", w.start, w.seen, want)
	}
	return false
}

func TestAQuietWatchOutlivesTheHistoryAndALateOneEnds(t *testing.T) {
	b := newBench(t, settings.Coordination{Capacity: settings.Capacity{History: 600}})
	watches, quiet, late := NewWatches(b.Store), &Watch{Span: Prefix("quiet"), Wake: func() {}}, &Watch{Span: Prefix(""), Wake: func() {}}
	watches.Add(quiet)
	watches.Add(late)
	watches.Next(quiet)
	for _, key := range []string{"a", "b", "c", "quiet"} {
		b.now += time.Hour.Milliseconds()
		b.do(put(key, ""))
		watches.Advance(b.Store)
	}
	if news := watches.Next(quiet); len(news.Events) != 1 || news.Compacted != 0 {
		t.Errorf("the quiet watch gets %+v", news)
	}
	if news := watches.Next(late); len(news.Events) != 0 || news.Compacted != 4 {
		t.Errorf("the late watch gets %+v", news)
	}
}

func TestAFullStoreShrinksAndIsUsableAtOnce(t *testing.T) {
	space := settings.Space{Prefix: "/s/", Limits: settings.Limits{Quota: 4 << 10}}
	b, large := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 8 << 10}, Spaces: []settings.Space{space}}), strings.Repeat(".", 3<<10)
	b.do(put("/s/a", large))
	b.refuses(put("/s/b", large), codes.ResourceExhausted)
	b.do(put("other", large))
	b.refuses(put("third", large), codes.ResourceExhausted)

	b.settings = &settings.Coordination{Limits: settings.Limits{Quota: 4 << 10}} // below what it holds
	b.do(put("other", large[1:]))
	b.refuses(put("other", large), codes.ResourceExhausted)
	b.do(del(Prefix("/s/")))
	b.do(put("other", large))
}

func TestTheHistoryYieldsToKeys(t *testing.T) {
	b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 1 << 20}})
	for range 1000 {
		b.do(put("key", strings.Repeat(".", 10<<10)))
	}
	if kept := b.Revision - b.Compacted; kept < 120 || kept > 128 {
		t.Errorf("%d versions of 10 KiB are kept in a nearly empty store", kept)
	}
	b.do(put("large", strings.Repeat(".", 1013<<10)))
	if kept := b.Revision - b.Compacted; kept < 20 || kept > 26 {
		t.Errorf("%d versions of 10 KiB are kept", kept)
	}
}

func TestAKeepaliveVoidsAnExpiryThatIsUnderWay(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	granted := b.do(Op{Grant: &Session{ID: 7, TTL: 5}}).Session
	b.do(Op{Txn: Single(&pb.PutRequest{Key: []byte("a"), Lease: 7})})
	renewed := b.do(Op{Renew: 7}).Session
	b.refuses(Op{Expire: &Expiry{ID: 7, Stamp: granted.Stamp}}, codes.NotFound)
	if b.do(Op{Expire: &Expiry{ID: 7, Stamp: renewed.Stamp}}); b.Len() != 0 {
		t.Error("its key outlives the session")
	}
	b.refuses(Op{Renew: 7}, codes.NotFound)
}

func TestOnlyItsGuardFreesAGuardedLock(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	lock := func(id int64, node string) Op {
		return Op{Grant: &Session{ID: id, TTL: 5, Guard: &Guard{Lock: "x", Node: node}}}
	}
	holds := func(id int64) {
		t.Helper()
		if got := b.Queue("x")[0].Lease; got != id {
			t.Fatalf("session %d holds the lock, want %d", got, id)
		}
	}
	first := b.do(lock(3, "n1")).Session
	b.do(lock(2, "n2"))
	b.do(lock(1, "n3"))
	b.do(del(Prefix("")))
	b.refuses(put("x/3", ""), codes.FailedPrecondition)
	b.do(Op{Expire: &Expiry{ID: 3, Stamp: first.Stamp}})
	b.do(Op{Revoke: 3})
	b.refuses(Op{Renew: 3}, codes.NotFound)
	b.Store = b.Follow(b.now, around{b})
	holds(3)

	b.do(Op{Gone: 3})
	holds(2)
	b.off["n2"] = true
	b.Store = b.Follow(b.now, around{b})
	holds(1)
	b.refuses(lock(4, "n2"), codes.Unavailable) // it was sent before the fencing
}

func TestARecoveryTurnsNoRevisionBack(t *testing.T) {
	early, late := newBench(t, settings.Coordination{}), newBench(t, settings.Coordination{})
	early.era, late.era, late.now = 1, 1, late.now+1000
	for range 100 {
		early.do(put("a", ""))
	}
	if late.do(put("a", "")); early.Revision < 1<<32 || late.Revision <= early.Revision || late.Revision >= 1<<53 {
		t.Errorf("one survivor is at %d, and one that recovers a second later at %d", early.Revision, late.Revision)
	}
}

func FuzzBatchesAndSnapshots(f *testing.F) {
	b := newBench(f, settings.Coordination{})
	for _, op := range []Op{{Grant: &Session{ID: 1}}, put("a", "b"), del(Prefix("a"))} {
		b.do(op)
		encoded, _ := op.Encode()
		snapshot, _ := b.AppendSnapshot(nil)
		f.Add(EncodeBatch(1, encoded))
		f.Add(snapshot)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := Restore(data)
		if err != nil {
			s = New()
		}
		batch, _ := DecodeBatch(data)
		batch.Ops = slices.DeleteFunc(batch.Ops, func(op Op) bool { return op.Txn != nil && Check(op.Txn, b.settings) != nil })
		if _, results := s.Apply(batch, around{b}, true); len(results) != len(batch.Ops) {
			t.Errorf("%d results for %d operations", len(results), len(batch.Ops))
		}
	})
}
