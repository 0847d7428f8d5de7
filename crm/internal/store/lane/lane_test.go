package lane

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

var begin = time.Unix(1_800_000_000, 0)

func put(key string, size int) kv.Op {
	return kv.Op{Txn: kv.Single(&pb.PutRequest{Key: []byte(key), Value: make([]byte, size)})}
}

func add(t *testing.T, q *Queue[string], name string, n int, op kv.Op) {
	t.Helper()
	for range n {
		r, err := NewRequest(op, name)
		if err != nil || q.Add(begin, r) != nil {
			t.Fatal(name, "is not queued", err)
		}
	}
}

// drain empties a queue, and counts by caller what was sent and what was refused.
func drain(q *Queue[string], c *settings.Coordination) (sent map[string]int, refused map[string]error, batches int) {
	sent, refused = map[string]int{}, map[string]error{}
	for now := begin; ; {
		turn := q.Next(now, c)
		for _, r := range turn.Sent {
			sent[r.Caller]++
		}
		for _, r := range turn.Refused {
			refused[r.Caller] = r.Err
		}
		if now = now.Add(turn.Wait); turn.Batch != nil {
			batches++
		} else if turn.Wait == 0 {
			return sent, refused, batches
		}
	}
}

func TestABatchIsBounded(t *testing.T) {
	for _, c := range []struct{ n, size, batches int }{{500, 1, 1}, {501, 1, 2}, {6, 100 << 10, 3}, {2, 1 << 20, 2}} {
		var q Queue[string]
		add(t, &q, "writer", c.n, put("a", c.size))
		if sent, _, batches := drain(&q, defaults); sent["writer"] != c.n || batches != c.batches {
			t.Errorf("%+v: %d sent in %d batches", c, sent["writer"], batches)
		}
	}
}

func TestASpaceAtItsRateHoldsNobodyElseUp(t *testing.T) {
	c := &settings.Coordination{Spaces: []settings.Space{{Prefix: "/slow/", Limits: settings.Limits{WritesPerSecond: 8}}}}
	var q Queue[string]
	add(t, &q, "greedy", 100, put("/slow/a", 1))
	add(t, &q, "deleting", 1, kv.Op{Txn: kv.Single(&pb.DeleteRangeRequest{Key: []byte("/slow/a")})})
	add(t, &q, "other", 100, put("/b", 1))
	sent, refused, _ := drain(&q, c)
	if n := sent["greedy"]; n < 16 || n > 17 || sent["deleting"] != 1 || sent["other"] != 100 || len(refused) != 1 {
		t.Fatalf("sent %v, refused %v", sent, refused)
	}
	if got := refused["greedy"].Error(); !strings.Contains(got, `the space "/slow/" is limited to 8 writes per second`) {
		t.Error(got)
	}
}

func TestOtherMembersUseUpTheRateButDelayNoKeepalive(t *testing.T) {
	c := &settings.Coordination{Limits: settings.Limits{WritesPerSecond: 10}}
	var q Queue[string]
	q.Charge(begin, kv.Batch{Ops: slices.Repeat([]kv.Op{put("a", 1)}, 30)}, c)
	add(t, &q, "share", 1, put("a", 1))
	add(t, &q, "writer", 1, put("a", 1))
	add(t, &q, "session", 1, kv.Op{Renew: 1})
	if turn := q.Next(begin, c); len(turn.Sent) != 2 || turn.Sent[1].Caller != "session" {
		t.Errorf("the first batch has %+v", turn.Sent)
	}
	if sent, refused, _ := drain(&q, c); sent["writer"] != 1 {
		t.Errorf("the writer starves: %v", refused)
	}
}

func TestWhenASessionExpires(t *testing.T) {
	cluster := Cluster{State: state.New()}
	for name, c := range map[string]struct {
		at   time.Duration // when something happens
		do   func(now *time.Time, term *uint64, s **kv.Store)
		want time.Duration
	}{
		"silent":       {0, func(*time.Time, *uint64, **kv.Store) {}, 5 * time.Second},
		"a new leader": {4 * time.Second, func(_ *time.Time, term *uint64, _ **kv.Store) { *term++ }, 9 * time.Second},
		"a pause":      {time.Second, func(now *time.Time, _ *uint64, _ **kv.Store) { *now = now.Add(time.Minute) }, 64750 * time.Millisecond},
		"a keepalive": {3 * time.Second, func(_ *time.Time, _ *uint64, s **kv.Store) {
			*s, _ = (*s).Apply(kv.Batch{Ops: []kv.Op{{Renew: 1}}}, cluster, false)
		}, 8 * time.Second},
	} {
		s, _ := kv.New().Apply(kv.Batch{Ops: []kv.Op{{Grant: &kv.Session{ID: 1, TTL: 5}}}}, cluster, false)
		var timers Timers
		now, term := begin, uint64(1)
		for ; now.Sub(begin) < time.Hour; now = now.Add(TimerTick) {
			if now.Sub(begin) == c.at {
				c.do(&now, &term, &s)
			}
			if len(timers.Tick(now, term, s)) > 0 {
				break
			}
		}
		if got := now.Sub(begin); got != c.want {
			t.Errorf("%s: after %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyAMachineWithoutPowerIsOff(t *testing.T) {
	for name, c := range map[string]struct {
		node  state.Node
		class fencing.Class
		want  bool
	}{
		"lost":             {state.Node{Phase: state.PhaseLost, Boot: 5}, "", false},
		"left":             {state.Node{Phase: state.PhaseDown, Boot: 5}, "", false},
		"cut off its disk": {state.Node{Phase: state.PhaseDown, Boot: 5, Fenced: true}, fencing.Fabric, false},
		"switched off":     {state.Node{Phase: state.PhaseDown, Boot: 5, Fenced: true}, fencing.Power, true},
		"booted again":     {state.Node{Phase: state.PhaseMember, Boot: 6}, "", true},
	} {
		s := state.New()
		s.Nodes["n1"] = &c.node
		s.FenceLog = []state.FenceRecord{
			{Target: "n1", OK: true, Receipt: &fencing.Receipt{Boot: 4, Action: fencing.Off, Class: fencing.Power}},
			{Target: "n1", OK: true, Receipt: &fencing.Receipt{Boot: 5, Action: fencing.Off, Class: c.class}},
		}
		if got := (Cluster{State: s}).Off("n1", 5); got != c.want {
			t.Errorf("%s: off is %v", name, got)
		}
	}
}

func TestAStoreThatNobodyUsesIsNotInTheSnapshot(t *testing.T) {
	cluster, ofState := Cluster{State: state.New(), Recoveries: 1}, []byte(`{"format":1}`)
	if got, err := Snapshot(ofState, 0, kv.New().Follow(1, cluster)); err != nil || !bytes.Equal(got, ofState) {
		t.Errorf("an older program can not read %q (%v)", got, err)
	}
}

// One member sends a megabyte whenever it may, and the other one sees each a moment later.
func TestABusyMemberStarvesNoOther(t *testing.T) {
	var busy, modest Queue[int]
	c, now, small, bytes := &settings.Coordination{Limits: settings.Limits{WritesPerSecond: 2000, BytesPerSecond: 4 << 20}}, time.Unix(1_800_000_000, 0), 0, 0
	add := func(q *Queue[int], size int) {
		r, _ := NewRequest(kv.Op{Tree: znode.Ops{{Kind: znode.Write, Frame: make([]byte, size)}}}, 0)
		if err := q.Add(now, r); err != nil {
			t.Fatal(err)
		}
	}
	send := func(from, to *Queue[int]) int {
		turn := from.Next(now, c)
		if b, err := kv.DecodeBatch(turn.Batch); err == nil {
			to.Charge(now, b, c)
		}
		bytes += len(turn.Batch)
		return len(turn.Sent)
	}
	add(&busy, 1_000_000)
	for range 1000 { // ten seconds
		if now = now.Add(ratePause); send(&busy, &modest) > 0 {
			add(&busy, 1_000_000)
		}
		add(&modest, 100)
		small += send(&modest, &busy)
	}
	if small != 1000 || bytes > 12*(4<<20) {
		t.Errorf("%d of 1,000 small writes and %d bytes got through", small, bytes)
	}
}

func TestABacklogDoesNotDelayOtherHolders(t *testing.T) {
	for size, count := range map[int]int{1: 30_000, 1 << 20: 5} {
		var q Queue[string]
		for range count {
			r, _ := NewRequest(put("a", size), "greedy")
			r.Holder = share.Holder{Kind: share.User, Name: "greedy"}
			if err := q.Add(begin, r); err != nil {
				t.Fatal(err)
			}
		}
		add(t, &q, "modest", 100, put("a", 1))
		q.Next(begin, defaults)
		q.Next(begin, defaults)
		if later, refused, _ := drain(&q, defaults); later["modest"] != 0 || later["greedy"] == 0 || len(refused) != 0 {
			t.Errorf("size %d: after two batches, %v are sent and %v refused", size, later, refused)
		}
	}
}

func TestWritesYieldOnlyAtTheStartOfAFailover(t *testing.T) {
	running, starts := map[string]*state.Fencing{"n2": {}}, map[string]*state.Operation{"8.1": {}}
	var y Yield
	for _, step := range []struct {
		name     string
		second   time.Duration
		state    state.State
		requests int
		want     time.Duration
	}{
		{"long after a fencing", 0, state.State{FenceLog: []state.FenceRecord{{Index: 2, OK: true}}}, 500, 0},
		{"a fencing begins", 1, state.State{Fencing: running}, 500, maxYield},
		{"a single request", 2, state.State{Fencing: running}, 1, 0},
		{"the fencing keeps failing", 3, state.State{Fencing: running, FenceLog: []state.FenceRecord{{Index: 5}}}, 500, 0},
		{"the fencing succeeds", 9, state.State{Pending: starts, FenceLog: []state.FenceRecord{{Index: 7, OK: true}}}, 3, 2 * yieldPerRequest},
		{"later", 11, state.State{Pending: starts, FenceLog: []state.FenceRecord{{Index: 7, OK: true}}}, 500, 0},
	} {
		if got := y.Pause(begin.Add(step.second*time.Second), &step.state, step.requests); got != step.want {
			t.Errorf("%s: the pause is %v, want %v", step.name, got, step.want)
		}
	}
}
