package core

import (
	"testing"
	"time"
)

// wireOf lets two detectors talk over two links, of which drop loses what it wants.
func wireOf(t *testing.T, during time.Duration, drop func(link, n int, b []byte) bool) (reasons []string, use int) {
	t.Helper()
	cfg := DefaultConfig()
	d := map[ID]*Detector{1: NewDetector(cfg, 1, 1, 1), 2: NewDetector(cfg, 2, 1, 1)}
	now, n := time.Unix(0, 0), 0
	d[1].SetPeers(now, true, []Watched{{ID: 2, Links: 2, Voter: true}})
	d[2].SetPeers(now, true, []Watched{{ID: 1, Links: 2, Voter: true}})
	for end := now.Add(during); now.Before(end); now = now.Add(100 * time.Millisecond) {
		for _, from := range []ID{1, 2} {
			beats, events := d[from].Tick(now, Own{Format: PadFormat})
			for _, b := range beats {
				n++
				if from == 2 && drop(b.Link, n, b.Payload) {
					continue
				}
				h, err := DecodeHeartbeat(b.Payload, nil)
				if err != nil {
					t.Fatal(err)
				}
				events = append(events, d[b.To].Receive(now.Add(time.Millisecond), from, b.Link, h)...)
			}
			for _, e := range events {
				if e.Kind == LinkQuality && e.Peer == 2 {
					reasons = append(reasons, e.Reason)
				}
			}
		}
	}
	return reasons, d[1].upLink(2)
}

func TestLinksAreJudgedByWhatGetsThrough(t *testing.T) {
	for _, x := range []struct {
		name string
		drop func(link, n int, b []byte) bool
		want string
		use  int
	}{
		{"all is well", func(int, int, []byte) bool { return false }, "", 0},
		{"every fourth packet is lost", func(link, n int, _ []byte) bool { return link == 0 && n/4%4 == 0 }, "packets are being lost", 1},
		{"large ones are lost", func(link, _ int, b []byte) bool { return link == 0 && len(b) > 1000 }, "packets of 1380 bytes do not get through: check the MTU along the network path", 1},
		{"now and then one is lost", func(link, n int, _ []byte) bool { return link == 0 && n/4%50 == 0 }, "", 0},
	} {
		t.Run(x.name, func(t *testing.T) {
			reasons, use := wireOf(t, 30*time.Second, x.drop)
			first := ""
			if len(reasons) > 0 {
				first = reasons[0]
			}
			if first != x.want || use != x.use {
				t.Errorf("reasons %q, link %d is used", reasons, use)
			}
		})
	}
}

// Two members on three networks, of which the second is preferred. When it fails, messages
// go over the first one before anybody would take the other one for silent. They come
// back when it has been well for a while.
func TestMessagesGoOverThePreferredLink(t *testing.T) {
	cfg := DefaultConfig()
	d := map[ID]*Detector{1: NewDetector(cfg, 1, 1, 1), 2: NewDetector(cfg, 2, 1, 1)}
	now := time.Unix(0, 0)
	for id, other := range map[ID]ID{1: 2, 2: 1} {
		d[id].priorities = []int{5, 10}
		d[id].SetPeers(now, true, []Watched{{ID: other, Links: 3, Voter: true}})
	}
	cut := false
	// until lets time pass until d[1] uses a link, and returns how long that took.
	until := func(link int) time.Duration {
		t.Helper()
		for began := now; now.Sub(began) < time.Minute; now = now.Add(100 * time.Millisecond) {
			for _, from := range []ID{1, 2} {
				beats, _ := d[from].Tick(now, Own{Format: PadFormat})
				for _, b := range beats {
					if h, err := DecodeHeartbeat(b.Payload, nil); err != nil {
						t.Fatal(err)
					} else if !cut || b.Link != 1 {
						d[b.To].Receive(now.Add(time.Millisecond), from, b.Link, h)
					}
				}
			}
			if d[1].upLink(2) == link {
				return now.Sub(began)
			}
			if s := d[1].Sees(2); s == StateSuspect {
				t.Fatalf("the other one is %v after %v", s, now.Sub(began))
			}
		}
		t.Fatalf("link %d is not used within a minute, but %d", link, d[1].upLink(2))
		return 0
	}
	if took := until(1); took > time.Second {
		t.Errorf("the preferred link is used after %v", took)
	}
	cut = true
	if took := until(0); took > cfg.SuspectTimeout {
		t.Errorf("the failed link was left after %v", took)
	}
	cut = false
	if took := until(1); took < returnTime || took > returnTime+time.Second {
		t.Errorf("messages came back after %v", took)
	}
	links := d[1].Sightings(0)[0].Links
	if !links[1].Used || links[0].Used || links[1].Priority != 10 || !links[0].Up || !links[2].Up {
		t.Errorf("%+v", links)
	}
	d[1].priorities = []int{20, 10}
	if took := until(0); took > 200*time.Millisecond {
		t.Errorf("new priorities took effect after %v", took)
	}
}
