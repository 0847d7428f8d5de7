package core

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A member that has not read its log sends only its incarnation, an echo and a hanging
// disk. It hears both others, but gives no evidence about them.
func TestVoiceSaysNothingElse(t *testing.T) {
	now, cfg := time.Unix(0, 0), DefaultConfig()
	seed := &Roster{Members: []Member{{Peer: testPeer(2)}, {Peer: testPeer(3)}}}
	for i := range seed.Members {
		seed.Members[i].ID = ID(i + 2)
	}
	self := testPeer(1)
	self.ID = 1
	v := NewVoice(now, Options{Config: cfg, Self: self, Boot: 4, Incarnation: 7, Seed: seed}, 0)
	for seq := uint64(1); seq <= 50; seq++ {
		for _, b := range v.Tick(now) {
			got, err := DecodeHeartbeat(b.Payload, nil)
			if err != nil {
				t.Fatal(err)
			}
			want := Heartbeat{Boot: 4, Incarnation: 7, Seq: seq, Echo: seq - 1, Idle: true, Format: Format, Large: got.Large, DiskAge: cfg.DiskTransfer + now.Sub(time.Unix(0, 0))}
			want.Wall, want.ClusterTime = now.UnixMilli(), now.UnixMilli()
			if seq > 1 {
				want.EchoDelay = cfg.Heartbeat
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("heartbeat %d (-want +got):\n%s", seq, diff)
			}
		}
		for _, id := range []ID{2, 3} {
			for link := range self.Addresses {
				h := Heartbeat{Boot: 1, Incarnation: 1, Seq: seq, Echo: seq, Term: 3, Applied: 90, Settled: true}
				v.Receive(Datagram{From: id, Boot: 1, Link: link, Payload: h.AppendBinary(nil), At: now})
			}
		}
		now = now.Add(cfg.Heartbeat)
	}
	ageAfter(t, v, now, Options{Config: cfg, Self: self, Boot: 4, Incarnation: 7, Seed: seed})
	if beats := v.Tick(time.Unix(0, 0).Add(cfg.DiskFailure)); len(beats) > 0 {
		t.Errorf("it still speaks after %v", cfg.DiskFailure)
	}
}

// ageAfter checks the age that the member tells which succeeds a voice. The others heard it
// that long ago, and would take a younger one for another member with a copy of its disk.
func ageAfter(t *testing.T, v *Voice, now time.Time, o Options) {
	t.Helper()
	n, err := New(now, o)
	if err != nil {
		t.Fatal(err)
	}
	n.Begin()
	n.Succeed(v)
	n.sendReadmitRequest(n.det.peers[0])
	var k readmitRequest
	if err := json.Unmarshal(n.Begin()[0].(SendMessage).Payload[1:], &k); err != nil {
		t.Fatal(err)
	}
	if want := now.Sub(v.began); k.Age != want || want == 0 {
		t.Errorf("it says that it is %v old, and has spoken for %v", k.Age, want)
	}
}
