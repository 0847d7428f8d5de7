package znode

import (
	"fmt"
	"testing"
)

func TestSessionsAreSharedByAddress(t *testing.T) {
	tree, id := New(), int64(0)
	open := func(host string, shares bool) bool {
		id++
		tree = tree.Apply(&Op{Kind: Open, Session: Session{ID: id, From: fmt.Sprint(host, ":", id)}}, Env{Shares: shares}).Tree
		return tree.Session(id) != nil
	}
	for range MaxSessions * 9 / 10 {
		if !open("192.0.2.1", true) {
			t.Fatalf("session %d is refused", id)
		}
	}
	if open("192.0.2.1", true) {
		t.Error("an address exceeds its share")
	}
	if !open("192.0.2.2", true) {
		t.Error("another address is refused")
	}
	if !open("192.0.2.1", false) {
		t.Error("shares apply in log format 9")
	}
}
