package state

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/state/internal/deflate"
	"github.com/holdfast-ha/holdfast/policy"
)

func probeOrder(resource, node string) Operation {
	op := order(resource+"_monitor_0@"+node, node, resource, policy.TaskMonitor, 7)
	op.Action.Reasons = []policy.Reason{{Rule: "probe", Text: "nothing is known about " + resource + " on " + node}}
	return op
}

// probeTraffic draws probes that mostly differ only in their node, their results, or any other command.
func probeTraffic(t *rapid.T, s *State) Command {
	switch rapid.IntRange(0, 3).Draw(t, "traffic") {
	case 0:
		b := &Begin{Seen: s.Index}
		for range rapid.IntRange(1, 12).Draw(t, "probes") {
			op := probeOrder(rapid.SampledFrom([]string{"a", "b", "n1"}).Draw(t, "resource"), rapid.SampledFrom([]string{"n1", "n2", "n3", "1", ""}).Draw(t, "node"))
			changeOneField(t, &op.Action)
			b.Ops = append(b.Ops, op)
		}
		return Command{Begin: b}
	case 1:
		results := resultsOf(t, s)
		for i := range results {
			results[i].Record = policy.OpRecord{RC: 7, LastRun: rapid.Int64().Draw(t, "time")}
			changeOneField(t, &results[i].Record)
		}
		return Command{Results: &results}
	}
	return anyCommand(t, s)
}

// changeOneField sometimes redraws a field of a struct.
func changeOneField(t *rapid.T, pointer any) {
	if v := reflect.ValueOf(pointer).Elem(); rapid.Bool().Draw(t, "differs") {
		draw(t, v.Field(rapid.IntRange(0, v.NumField()-1).Draw(t, "field")), 0)
	}
}

// One member reads compact entries and restores a compact snapshot after each. Its twin reads plain JSON.
func TestCompactEncodingsMatchThePlainTwin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		twin := New()
		for _, node := range []string{"n1", "n2", "n3"} {
			twin = mustApply(t, twin, twin.Index+1, Command{Join: &Join{Node: node, Boot: 1, Incarnation: 1}})
		}
		s := twin
		for range rapid.IntRange(5, 25).Draw(t, "entries") {
			c := probeTraffic(t, twin)
			if old, err := c.EncodeFor(compactFormat - 1); err == nil && !json.Valid(old) {
				t.Fatalf("an older member cannot read %q", old)
			}
			s, _ = applyFor(t, compactFormat, s, c)
			c.Fit(compactFormat)
			twin = mustApply(t, twin, twin.Index+1, c)
			s = restoredAs(t, s, twin)
		}
	})
}

func restoredAs(t *rapid.T, s, want *State) *State {
	data, _ := s.CompactSnapshot()
	restored, err := Restore(data)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := snapshotOf(t, restored), snapshotOf(t, want); !bytes.Equal(got, want) {
		t.Fatalf("restored\n%s\nwant\n%s", got, want)
	}
	return restored
}

func TestCompactSnapshotsKeepEveryFieldOfAHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		for _, node := range []string{"n1", "n2", "n3"} {
			rec := policy.OpRecord{OnNode: node, RC: 7}
			changeOneField(t, &rec)
			h := &ResourceHistory{Records: map[string]policy.OpRecord{lastID("a"): rec}}
			changeOneField(t, h)
			s.Nodes[node] = &Node{Name: node, History: map[string]*ResourceHistory{"a": h}}
		}
		restoredAs(t, s, s)
	})
}

// Logs on disk depend on the dictionary and on how an operation is repeated for another node.
func TestAStoredCompactEntryKeepsItsMeaning(t *testing.T) {
	stored, _ := hex.DecodeString("01d803c2f09801ee8c6b802be32622e5ae3c43bcb9172a4d20ff1a60e45f0c2b48cbc289e879385109d549c46659fcd93451213f4f21" +
		"cf109c5b513318befc52928a9c2f5c4a73732b95706506b063a1d92116148b30712364f1d85a40000000ffff")
	want := &Command{Log: 10, Begin: &Begin{Ops: []Operation{probeOrder("a", "n1"), probeOrder("a", "n2")}}}
	if got, err := DecodeCommand(stored); err != nil || !reflect.DeepEqual(got, want) {
		now, _ := want.EncodeFor(10)
		t.Fatalf("decoded %+v, %v; the command is now encoded as %x", got, err, now)
	}
	if distinct, _ := distinctOperations(want.Begin.Ops); len(distinct) != 1 {
		t.Errorf("the probe is written %d times", len(distinct))
	}
	for size := range stored {
		if _, err := DecodeCommand(stored[:size]); err == nil {
			t.Errorf("the first %d bytes are accepted", size)
		}
	}
}

func TestDamagedCompactDataIsRefused(t *testing.T) {
	const head = `{"format":1,"state":{"nodes":{"n1":{}}},"stopped":{"results":[{}],"nodes":`
	for _, text := range []string{
		`{"command":{"begin":{"ops":[{}]}},"orders":[{"ops":[1]}]}`,
		`{"command":{"begin":{"ops":[{}]}},"orders":[{"ops":[-1]}]}`,
		`{"command":{"begin":{"ops":[{}]}},"orders":[{"ops":[` + strings.Repeat("0,", maxOrders) + `0]}]}`,
		`{"command":{"unknown":1}}`,
		head + `{"n2":[]}}}`,
		head + `{"n1":null}}}`,
		head + `{"n1":[[0],[0]]}}}`,
		head + `{"n1":[[1],[0],[0],[0],[0],[0],[0]]}}}`,
	} {
		data, _ := deflate.Compress([]byte(text))
		if _, err := DecodeCommand(data); err == nil {
			t.Errorf("accepted as a command: %.200s", text)
		}
		if _, err := Restore(data); err == nil {
			t.Errorf("accepted as a snapshot: %s", text)
		}
	}
}
