package daemon

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// The leader has applied a node's new keys and cut it off, so no answer can reach the node. It
// must stop waiting because it is refused: a wait that a time limit ends is an error.
func TestNewKeysArePublishedWithoutAnAnswer(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // reached only if the test fails
	defer cancel()
	leader, follower := leaderAndObserver(ctx, t)
	if err := follower.member.Supersede(ctx); err != nil {
		t.Fatal(err)
	}
	self, err := follower.storeNewKeys(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := leader.member.UpdateMember(ctx, self); err != nil {
		t.Fatal(err)
	}
	if err := follower.publishKeys(ctx, self); err != nil {
		t.Fatalf("the node kept waiting with keys that the leader refuses: %v", err)
	}
}

// Run restarts with the pair that the daemon did not use. After a second change, that must be the newest.
func TestSettledKeysAreTheOldOnesOfTheNextChange(t *testing.T) {
	p := newPlace(t, "n1")
	if err := InitCluster(p, "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	d := openMember(t.Context(), t, p)
	if err := d.id.Save(newKeysDir(p.StateDir)); err != nil {
		t.Fatal(err)
	}
	d.newKeys, d.keysSettled = true, make(chan struct{}, 1)
	d.runKeys(t.Context())
	if _, err := d.storeNewKeys(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, newest, err := loadKeys(p.StateDir, !d.newKeys); err != nil || !newest {
		t.Errorf("the next daemon begins with the replaced keys (error: %v)", err)
	}
}

// leaderAndObserver forms a cluster whose leader cannot change. Its daemons run only the membership.
// The observer gets the authority's key, as from an earlier release.
func leaderAndObserver(ctx context.Context, t *testing.T) (leader, observer *Daemon) {
	t.Helper()
	first, second := newPlace(t, "n1"), newPlace(t, "n2")
	if err := InitCluster(first, "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	leader = openMember(ctx, t, first)
	leader.net.HandleJoins(func(ctx context.Context, r identity.JoinRequest) (identity.JoinAnswer, error) {
		answer, err := leader.admit(ctx, r)
		answer.WithholdAuthority = false
		return answer, err
	})
	text, _, err := leader.CreateToken(ctx, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	token, err := identity.ParseToken(text)
	if err != nil {
		t.Fatal(err)
	}
	second.Observer = true
	if _, err := JoinCluster(ctx, second, token); err != nil {
		t.Fatal(err)
	}
	return leader, openMember(ctx, t, second)
}

func newPlace(t *testing.T, name string) Place {
	t.Helper()
	address, err := hosts.LoopbackAddress()
	if err != nil {
		t.Fatal(err)
	}
	return Place{StateDir: t.TempDir(), Node: name, Addresses: []string{address}, Version: "test"}
}

// openMember returns when the member knows a leader and the log's format.
func openMember(ctx context.Context, t *testing.T, p Place, adjustments ...func(*membership.Config)) *Daemon {
	t.Helper()
	id, err := identity.Load(p.StateDir)
	if err != nil {
		t.Fatal(err)
	}
	cfg := DefaultConfig()
	cfg.StateDir, cfg.RunDir = p.StateDir, t.TempDir()
	d := &Daemon{cfg: cfg, log: cfg.Logger, id: id, name: p.Node, machine: newMachine(cfg.Logger), agents: &agentSet{balance: new(balance.Agent), databases: new(postgres.Agent)}}
	member, err := d.startHeartbeats()
	if err != nil {
		t.Fatal(err)
	}
	for _, adjust := range adjustments {
		adjust(&member)
	}
	if d.member, err = membership.Open(ctx, member); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.member.Close() })
	d.newServices()
	d.net.HandleJoins(d.admit)
	views, stop := d.member.Watch()
	defer stop()
	// A leader's entries can arrive before its heartbeats have shown that it is up.
	away := func(m core.MemberView) bool { return m.State != core.Up }
	for v := d.member.View(); !v.Quorum || v.Format < core.WitnessFormat || slices.ContainsFunc(v.Members, away); {
		select {
		case v = <-views:
		case <-ctx.Done():
			t.Fatalf("%s found no leader: %v", p.Node, v)
		}
	}
	return d
}

func TestWhoseRefusalOfKeysCounts(t *testing.T) {
	// One letter each for n2, n3 and the non-voter n4: h is heard, s is silent, r is silent and
	// refuses, o is heard since its refusal.
	for _, c := range []struct {
		name   string
		others string
		leader core.ID
		want   bool
	}{
		{"all accept", "hhh", 2, false},
		{"silence is no refusal", "sss", 0, false},
		{"the leader refuses first", "rhh", 2, true},
		{"a voter that was away refuses", "hrh", 2, false},
		{"it refuses before the leader is known", "hrs", 0, false},
		{"one refuses and the other is off", "srh", 0, true},
		{"the leader accepts by now", "oss", 2, false},
		{"only a non-voter refuses", "ssr", 0, false},
	} {
		now := time.Now()
		v := core.View{Self: 1, Leader: c.leader, Members: []core.MemberView{{ID: 1, Voter: true}}}
		for i, letter := range c.others {
			m := core.MemberView{ID: core.ID(i + 2), Voter: i < 2}
			if letter == 'h' || letter == 'o' {
				m.LastHeard = now
			}
			v.Members = append(v.Members, m)
		}
		by := func(id core.ID) bool { return c.others[id-2] == 'r' || c.others[id-2] == 'o' }
		if got := keysRefused(v, by, now); got != c.want {
			t.Errorf("%s: refused is %v", c.name, got)
		}
	}
}
