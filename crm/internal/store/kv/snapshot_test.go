package kv

import (
	"bytes"
	"testing"
)

func TestARestoredStoreSharesOnlyEqualKeys(t *testing.T) {
	same, changed := []byte("same"), []byte("changed")
	with := func(value string) *Store {
		s := New()
		s.set(&Key{Key: same, Version: 1, ModRevision: 1})
		s.set(&Key{Key: changed, Version: 1, ModRevision: 1, Value: []byte(value)})
		return s
	}
	old := with("old")
	b, _ := with("new").AppendSnapshot(nil)
	s, err := ReadSnapshot(bytes.NewReader(b), int64(len(b)), old)
	if err != nil {
		t.Fatal(err)
	}
	if s.Get(same) != old.Get(same) || string(s.Get(changed).Value) != "new" {
		t.Errorf("shared: %v; changed key: %v", s.Get(same) == old.Get(same), s.Get(changed))
	}
	for size := range b {
		if _, err := Restore(b[:size]); err == nil {
			t.Errorf("a snapshot truncated to %d bytes was accepted", size)
		}
	}
}
