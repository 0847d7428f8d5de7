package wal

import (
	"path/filepath"
	"testing"

	etcd "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
)

func TestSegmentSizeIsEtcds(t *testing.T) {
	if &SegmentSizeBytes != &etcd.SegmentSizeBytes || SegmentSizeBytes == 0 {
		t.Errorf("%d at %p, but etcd has %d at %p", SegmentSizeBytes, &SegmentSizeBytes, etcd.SegmentSizeBytes, &etcd.SegmentSizeBytes)
	}
}

func TestSaveWritesABareCommitIndex(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	w, err := Create(nil, dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for commit := range uint64(2) {
		if err := w.Save(&raftpb.HardState{Term: new(uint64(1)), Commit: &commit}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if state, err := etcd.Verify(nil, dir, &walpb.Snapshot{}); err != nil || state.GetCommit() != 1 {
		t.Errorf("the file has the commit index %d: %v", state.GetCommit(), err)
	}
}
