package etcd

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

var greedy, modest = share.Holder{Kind: share.Certificate, Name: "greedy"}, share.Holder{Kind: share.Certificate, Name: "modest"}

func TestAConnectionIsReadWhileItsAnswersFillTheMemory(t *testing.T) {
	m := &memory{turn: make(chan struct{}, 1), accounts: map[*account]bool{}}
	a := m.open(greedy, func() { t.Error("it was closed") })
	a.add(&a.out, maxHeld)
	if n, err := a.read(strings.NewReader("a window update"), make([]byte, 64)); n == 0 || err != nil {
		t.Errorf("it reads %d bytes: %v", n, err)
	}
}

func TestOnlyTheHolderThatFillsTheBuffersWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, closed, began := NewServer(nil), 0, time.Now()
		for range 140 {
			a := s.memory.open(greedy, func() { closed++ })
			a.add(&a.out, 1<<20)
		}
		other := s.memory.open(modest, func() { t.Error("the other holder's connection was closed") })
		other.add(&other.out, 4<<20)
		if err := other.awaitRoom(t.Context(), 1<<20); err != nil || time.Since(began) != 0 {
			t.Errorf("the other holder waited %v: %v", time.Since(began), err)
		}
		if _, _, buffers := s.Usage(); buffers.Holder != greedy {
			t.Errorf("the largest holder is %v", buffers)
		}
		if err := s.memory.open(greedy, nil).awaitRoom(t.Context(), 1<<20); err != nil || closed == 0 || time.Since(began) < roomLimit {
			t.Errorf("%d connections were closed after %v: %v", closed, time.Since(began), err)
		}
	})
}

func TestOnlyBusyConnectionsOfABusyHolderPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewServer(nil).memory
		busy, quiet, other := m.open(greedy, nil), m.open(greedy, nil), m.open(modest, nil)
		pauses := func(a *account, want time.Duration) {
			t.Helper()
			began := time.Now()
			if _, err := a.read(strings.NewReader("x"), make([]byte, 1)); err != nil || time.Since(began) != want {
				t.Errorf("the read took %v, want %v: %v", time.Since(began), want, err)
			}
		}
		busy.addPending(maxPending)
		other.addPending(1 << 20)
		pauses(busy, maxPendingWait)
		pauses(quiet, 0)
		pauses(other, 0)
		time.AfterFunc(roomPause/2, func() { busy.addPending(-maxPending / 2) })
		pauses(busy, roomPause)
	})
}

func TestAHolderLeavesConnectionsForOthers(t *testing.T) {
	var slots connectionSlots
	limit := connectionLimit()
	for range limit {
		slots.add(greedy, 1)
	}
	if u := slots.largest(); u.Held != limit-limit/10 || !slots.add(modest, 1) {
		t.Errorf("no slot is left: %+v", u)
	}
	if slots.add(greedy, -2); !slots.add(greedy, 1) {
		t.Error("a released slot is not available")
	}
}
