package wire

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// clockedEar also notes when datagrams are said to have arrived.
type clockedEar struct {
	*ear
	at chan time.Time
}

func (e clockedEar) Datagram(from core.ID, boot uint64, link int, payload []byte, at time.Time) {
	e.at <- at
	e.ear.Datagram(from, boot, link, payload, at)
}

// While a node gathers, what is sent to it is buffered until it asks, and still has the
// time at which it came. Then it gets everything at once again.
func TestGatheredDatagramsWaitUntilAskedFor(t *testing.T) {
	n1 := open(t, founder(t, "prod", "n1"), 1, 2, 1, 1)
	n2 := open(t, joined(t, n1.id, "n2"), 2, 2, 1, 1)
	introduce(n1, n2)
	listener := clockedEar{n2.ear, make(chan time.Time, 64)}
	for n, h := range map[*node]Handler{n1: n1.ear, n2: listener} {
		if err := n.Start(h); err != nil {
			t.Fatal(err)
		}
	}
	n1.SendDatagram(2, 0, []byte("at once"))
	next(t, n2.datagrams, "a datagram")
	<-listener.at

	n2.Gather(true)
	n2.Gather(true)
	before := time.Now()
	for link := range 2 {
		n1.SendDatagram(2, link, []byte("lies"))
	}
	after := time.Now()
	n2.SendDatagram(1, 1, []byte("sent with the others"))
	n2.SendDatagram(1, 0, []byte("one of the others"))
	if sent := n2.Stats().Peers[0].Links[1].Sent; sent != 0 {
		t.Errorf("%d datagrams left before the others were there", sent)
	}
	n2.Flush()
	next(t, n1.datagrams, "a datagram of the node that gathers")
	next(t, n1.datagrams, "another one of the node that gathers")
	if sent := n2.Stats().Peers[0].Links[1].Sent; sent != 1 {
		t.Errorf("%d datagrams counted, want 1", sent)
	}
	if len(n2.datagrams) != 0 {
		t.Error("delivered before it was asked for")
	}
	n2.Collect() // the loopback has delivered when a send returns
	for link := range 2 {
		if got := next(t, n2.datagrams, "a datagram that lay"); got.link != link || got.payload != "lies" {
			t.Errorf("got %+v", got)
		}
		// The stamp is wall-clock time, which others may set by a little meanwhile.
		if at := <-listener.at; at.Before(before.Add(-time.Millisecond)) || at.After(after.Add(time.Millisecond)) {
			t.Errorf("arrived %v after it was sent", at.Sub(before))
		}
	}

	n1.SendDatagram(2, 1, []byte("lies when it stops"))
	n2.Gather(false)
	next(t, n2.datagrams, "what lay when it stopped to gather")
	n1.SendDatagram(2, 0, []byte("at once"))
	next(t, n2.datagrams, "a datagram")
	n2.Collect()
}

func TestArrivalIsNeverBeforeTheLastLook(t *testing.T) {
	now := time.Now()
	since := now.Add(-100 * time.Millisecond)
	for _, c := range []struct {
		what  string
		stamp time.Time
		age   time.Duration
	}{
		{"an ordinary packet", now.Add(-30 * time.Millisecond), 30 * time.Millisecond},
		{"no stamp", time.Time{}, 0},
		{"the clock was set back", now.Add(time.Hour), 0},
		{"the clock was set forward", now.Add(-time.Hour), 100 * time.Millisecond},
	} {
		if got := now.Sub(arrival(now, since, c.stamp.Round(0))); got != c.age {
			t.Errorf("%s: %v old, want %v", c.what, got, c.age)
		}
	}
}
