package sim

import (
	"bytes"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

func TestPromisesToApplications(t *testing.T) {
	runs := []Options{{Seed: 1, Nodes: 3, Faults: []Fault{}}, {Seed: 2, Nodes: 2, Witness: true}, {Seed: 3, Nodes: 3, Disks: true}}
	for seed := range 8 {
		runs = append(runs, Options{Seed: uint64(seed), Nodes: 2 + seed%4})
	}
	var sum Stats
	for _, o := range runs {
		o.Clients, o.Duration = true, 40*time.Second
		r, err := Run(t.Context(), o)
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d, %d nodes: %v, %v\n%v", r.Seed, r.Nodes, r.Violation, err, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Calls == 0 || sum.Watched == 0 || sum.Locks == 0 || sum.Fencings == 0 {
		t.Errorf("nothing was put to the test: %+v", sum)
	}
}

func TestSameSeedSameApplications(t *testing.T) {
	var traces [2]bytes.Buffer
	var results [2]Result
	for i := range traces {
		results[i], _ = Run(t.Context(), Options{Seed: 7, Clients: true, Duration: 30 * time.Second, Trace: &traces[i]})
	}
	if results[0].Stats.Calls == 0 || results[0].Stats != results[1].Stats || !bytes.Equal(traces[0].Bytes(), traces[1].Bytes()) {
		t.Errorf("two runs of one seed differ: %+v and %+v", results[0].Stats, results[1].Stats)
	}
}

// eachOp is a mutant that changes operations by what the store has.
func eachOp(change func(*kv.Store, *kv.Op)) func(*kv.Store, *kv.Batch) {
	return func(s *kv.Store, b *kv.Batch) {
		for i := range b.Ops {
			change(s, &b.Ops[i])
		}
	}
}

func TestMutantsOfTheStore(t *testing.T) {
	const s = time.Second
	// No fencing gets through, so a node that is cut off or frozen comes back with what it had.
	away := func(kind string, d time.Duration) []Fault {
		return []Fault{{For: 30 * s, Kind: "fence-sick", Node: 1, With: 2}, {At: 6 * s, For: d, Kind: kind, Node: 2, With: 1}}
	}
	late := []Fault{{For: 25 * s, Kind: "delay", Node: 1, With: 2}}
	for _, m := range []struct {
		rule, promise string
		seen          uint64
		faults        []Fault
		mutant        storeMutant
	}{
		{"a read waits for a barrier", "I19", 1, away("cut", 10*s), storeMutant{readsAtOnce: true}},
		{"a batch is applied once", "I19", 1, []Fault{}, storeMutant{batch: func(_ *kv.Store, b *kv.Batch) {
			if b.Ops[0].Txn != nil {
				b.Ops = append(b.Ops, b.Ops[0])
			}
		}}},
		{"a watch skips nothing at a snapshot", "I20", 1, away("cut", 15*s), storeMutant{skipsAtSnapshot: true}},
		{"no follower's clock ends a session", "I21", 1, away("deaf", 5*s), storeMutant{anybodyExpires: true, batch: eachOp(func(s *kv.Store, op *kv.Op) {
			if op.Expire != nil && s.Session(op.Expire.ID) != nil {
				op.Expire.Stamp = s.Session(op.Expire.ID).Stamp
			}
		})}},
		{"a lock is freed when its node is off, not when it is lost", "I23", 1, away("cut", 15*s), storeMutant{lostIsOff: true}},
		{"one batch is under way", "I24", 1, late, storeMutant{splitsParcels: true}},
		{"no write of an older connection follows an attach", "I24", 1, away("freeze", 4*s), storeMutant{batch: eachOp(func(s *kv.Store, op *kv.Op) {
			for i, o := range op.Tree {
				if session := s.Tree.Session(o.ID); session != nil && o.Kind == znode.Write {
					op.Tree[i].Conn = session.Conn
				}
			}
		})}},
		{"an event comes before the reply", "I26", 1, []Fault{}, storeMutant{repliesFirst: true}},
		{"a node answers only while keepalives are confirmed", "I27", 1, away("cut", 15*s), storeMutant{confirmsAlone: true}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			o := Options{Seed: m.seen, Nodes: 3, Clients: true, Duration: 30 * s, Faults: m.faults, mutant: mutant{storeMutant: m.mutant}}
			r := noticed(t, o)
			if t.Logf("seed %d notices: %v", r.Seed, r.Violation); r.Violation.Promise != m.promise {
				t.Errorf("that is not %s", m.promise)
			}
			o.Seed, o.mutant = r.Seed, mutant{}
			if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
				t.Errorf("with the rule: %v, %v", r.Violation, err)
			}
		})
	}
}
