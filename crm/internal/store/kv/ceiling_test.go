package kv

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func TestAnImportContinuesJustAboveBothStores(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	for _, step := range []struct{ source, want int64 }{{890, 891}, {60, 895}} {
		b.do(last(piece(1, Add, 0, "a=1"), Source{step.source, b.now - 60_000}))
		if got := b.Get([]byte("a")).CreateRevision; got != step.want {
			t.Errorf("an import at revision %d creates revision %d, want %d", step.source, got, step.want)
		}
	}
}

// Each step recovers a survivor, or restores a backup, from any earlier point of the cluster's life.
func TestTokensIncreaseAndFitLuaNumbers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newBench(t, settings.Coordination{})
		var copies [][]byte
		var times []int64
		for range 10 {
			token, zxid := b.do(put("a", "")).Revision, b.Tree.Zxid
			snapshot, _ := b.AppendSnapshot(nil)
			copies, times = append(copies, snapshot), append(times, b.now)
			b.now += rapid.Int64Range(10, 365*24*3600_000).Draw(t, "pause")
			i := rapid.IntRange(0, len(copies)-1).Draw(t, "copy")
			old, _ := Restore(copies[i])
			if rapid.Bool().Draw(t, "recover") {
				b.Store, b.era = old, old.Era+1
				b.do(put("a", ""))
			} else {
				op := last(piece(1, Replace, 0, "a=1"), Source{old.Revision, times[i]})
				b.Store, b.era, op.Load.Ceiling = New(), 0, old.Ceiling
				b.do(op)
			}
			if got := b.Get([]byte("a")).ModRevision; got <= token || b.Tree.Zxid <= zxid || max(got, b.Tree.Zxid) > 4e13 {
				t.Fatalf("revision %d follows %d, and zxid %d follows %d", got, token, b.Tree.Zxid, zxid)
			}
		}
	})
}

type beforeUpgrade struct{ around }

func (beforeUpgrade) Format() uint64 { return settings.ExtendedFormat - 1 }

func TestRevisionsOfAnOlderFormatStayRaised(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	b.Store, _ = b.Apply(Batch{At: b.now, Ops: []Op{last(piece(1, Add, 0, "a=1"), Source{890, b.now})}}, beforeUpgrade{around{b}}, true)
	raised := b.Revision
	if raised != b.now<<10+4 || b.Ceiling != (Ceiling{}) {
		t.Fatalf("revision %d and ceiling %v differ from those of release 0.3", raised, b.Ceiling)
	}
	if got := b.do(put("a", "2")).Revision; got != raised+1 {
		t.Errorf("revision %d follows %d after the upgrade", got, raised)
	}
	b.era++
	if got := b.do(put("a", "3")).Revision; got < raised+headroom {
		t.Errorf("revision %d follows %d after a recovery", got, raised)
	}
}

func TestAFullStoreIsRestoredOverItself(t *testing.T) {
	b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: settings.MaxQuota}})
	l, value := &Load{ID: 1, Mode: Replace, Finish: &Source{2, b.now}}, make([]byte, 1<<20-keyCost-4)
	for i := range settings.MaxQuota >> 20 {
		l.Keys = append(l.Keys, Saved{Key: fmt.Appendf(nil, "%04d", i), Value: value, Create: 2, Mod: 2, Version: 1})
	}
	s, results := b.Apply(Batch{At: b.now, Ops: []Op{{Load: l}, {Load: l}}}, around{b}, true)
	if results[0].Err != nil || results[1].Err != nil || s.Bytes() != settings.MaxQuota {
		t.Errorf("%d bytes: %+v", s.Bytes(), results)
	}
}
