package readdress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// node is a member on loopback, without a daemon around it.
type node struct {
	Service
	t           *testing.T
	dir, runDir string
	id          *identity.Identity
	mux         *wire.Mux
	stop        func()
}

type noApplication struct{}

func (noApplication) Apply(core.Entry) any      { return nil }
func (noApplication) Snapshot() ([]byte, error) { return nil, nil }
func (noApplication) Restore([]byte) error      { return nil }

type addresses = map[string][]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func free(t *testing.T) []string {
	address, err := hosts.LoopbackAddress()
	must(t, err)
	return []string{address}
}

func (n *node) start() {
	self, err := membership.Self(n.dir)
	must(n.t, err)
	cfg := membership.DefaultConfig()
	cfg.Life, err = membership.CountStart(n.dir, n.runDir)
	must(n.t, err)
	n.Net, err = wire.Listen(wire.Config{Self: self, Identity: n.id, Mux: n.mux, Boot: cfg.Life.Boot, Incarnation: cfg.Life.Incarnation})
	must(n.t, err)
	cfg.Dir, cfg.RunDir, cfg.Transport, cfg.App = n.dir, n.runDir, n.Net, noApplication{}
	n.Member, err = membership.Open(n.t.Context(), cfg)
	must(n.t, err)
	s := n.Service
	var served sync.WaitGroup
	served.Go(func() { s.Serve(n.t.Context()) })
	n.stop = func() { must(n.t, s.Member.Close()); served.Wait() }
	n.t.Cleanup(n.stop)
}

// form starts a cluster. Its second member shares its sockets as a witness does.
func form(t *testing.T, count int) (nodes []*node, at addresses) {
	t.Parallel()
	at = addresses{}
	for i := range count {
		n, name := &node{t: t, dir: t.TempDir(), runDir: t.TempDir()}, fmt.Sprint("n", i+1)
		if at[name] = free(t); i == 0 {
			id, err := identity.Create("test", name, time.Now())
			must(t, err)
			n.id = id
			must(t, membership.Bootstrap(n.dir, membership.Init{ClusterName: "test", Self: core.Peer{Name: name, Addresses: at[name], Key: id.LinkKey(), Cert: id.CertHash()}}))
		} else {
			n.join(nodes[0], name, at[name])
		}
		if i == 1 {
			n.mux = wire.NewMux(nil)
		}
		n.start()
		nodes = append(nodes, n)
		await(t, nodes, at)
	}
	return nodes, at
}

func (n *node) join(by *node, name string, at []string) {
	token, err := by.id.NewToken(by.Net.Addresses())
	must(n.t, err)
	must(n.t, by.Member.AddToken(n.t.Context(), token.ID, token.Verifier(), time.Hour))
	by.Net.HandleJoins(func(ctx context.Context, r identity.JoinRequest) (identity.JoinAnswer, error) {
		a, err := by.Member.Admit(ctx, membership.JoinRequest{Token: token.ID, Hash: token.Verifier(), Peer: core.Peer{Name: name, Addresses: at, Key: r.LinkKey, Cert: r.Cert}})
		return identity.JoinAnswer{ID: a.Self.ID, Peers: append(a.Members, a.Self)}, errors.Join(err, membership.Prepare(n.dir, a))
	})
	me, err := identity.NewApplicant(n.t.TempDir(), name, at, "test")
	must(n.t, err)
	answer, err := identity.Join(n.t.Context(), token, me)
	must(n.t, err)
	n.id = answer.Identity
}

// await waits until the roster and the sockets of each node have the addresses, and all links are up.
func await(t *testing.T, nodes []*node, at addresses) {
	t.Helper()
	for _, n := range nodes {
		if !testenv.PollFor(testenv.Hang, func() bool {
			v := n.Member.View()
			roster, err := n.Member.Roster(t.Context())
			must(t, err)
			return v.Quorum && v.Voters() == len(nodes) && slices.Equal(n.Net.Addresses(), at[v.SelfName]) && !slices.ContainsFunc(v.Members, func(m core.MemberView) bool {
				return !slices.Equal(m.Addresses, at[m.Name]) || !slices.Equal(roster.Member(m.ID).Addresses, at[m.Name]) ||
					slices.ContainsFunc(m.Links, func(l core.LinkView) bool { return !l.Up })
			}) && n.Member.Barrier(t.Context()) == nil
		}) {
			t.Fatalf("want %v, but %s listens on %v and sees\n%+v", at, n.id.Node(), n.Net.Addresses(), n.Member.View().Members)
		}
	}
}

func (n *node) plan(base, wanted addresses, absent ...string) *Change {
	n.t.Helper()
	c, err := n.Plan(n.t.Context(), base, wanted, absent)
	must(n.t, err)
	return c
}

func (n *node) change(base, wanted addresses, absent ...string) {
	n.t.Helper()
	c := n.plan(base, wanted, absent...)
	must(n.t, c.Switch(n.t.Context()))
	must(n.t, c.Finish(n.t.Context()))
}

func restart(nodes []*node, meanwhile ...func(*node)) {
	for _, n := range nodes {
		n.stop()
		for _, f := range meanwhile {
			f(n)
		}
	}
	for _, n := range nodes {
		n.start()
	}
}

// occupy fails if a member still listens on one of the addresses, and keeps members from doing so again.
func occupy(t *testing.T, at addresses) {
	t.Helper()
	for _, list := range at {
		socket, err := net.ListenPacket("udp", list[0])
		must(t, err)
		t.Cleanup(func() { socket.Close() })
	}
}

func prepare(old, next []string) core.Addressing { return core.Addressing{Addresses: old, Spare: next} }

func TestASecondLinkReplacesTheFirst(t *testing.T) {
	nodes, first := form(t, 2)
	second := addresses{"n1": free(t), "n2": free(t)}
	both := addresses{"n1": slices.Concat(first["n1"], second["n1"]), "n2": slices.Concat(first["n2"], second["n2"])}
	nodes[0].change(first, both)
	await(t, nodes, both)
	nodes[1].change(both, second)
	occupy(t, first)
	await(t, nodes, second)
	restart(nodes)
	await(t, nodes, second)
}

func TestAllMembersRestartAfterEachStep(t *testing.T) {
	nodes, old := form(t, 2)
	next := addresses{"n1": free(t), "n2": free(t)}
	must(t, nodes[0].plan(old, next).write(t.Context(), prepare))
	restart(nodes)
	await(t, nodes, old)
	must(t, nodes[0].plan(old, next).Switch(t.Context()))
	restart(nodes)
	await(t, nodes, next)
	nodes[1].change(next, nil)
	occupy(t, old)
}

func TestAMemberMissesItsOwnSwitch(t *testing.T) {
	nodes, old := form(t, 3)
	next := addresses{"n1": free(t), "n2": free(t), "n3": free(t)}
	c := nodes[0].plan(old, next)
	must(t, c.write(t.Context(), prepare))
	must(t, c.test(t.Context()))
	nodes[2].stop()
	must(t, c.write(t.Context(), func(old, next []string) core.Addressing { return prepare(next, old) }))
	nodes[2].start()
	await(t, nodes, next)
}

func TestAMemberReturnsAfterAllOthersHaveMoved(t *testing.T) {
	nodes, old := form(t, 3)
	nodes[2].stop()
	if !testenv.PollFor(testenv.Hang, func() bool { return nodes[0].Member.View().Named("n3").State != core.Up }) {
		t.Fatal("n3 is still up")
	}
	next := addresses{"n1": free(t), "n2": free(t)}
	nodes[0].change(old, next, "n3")
	nodes[2].start()
	next["n3"] = old["n3"]
	await(t, nodes, next)
}

func TestFailedChangesLeaveTheAddresses(t *testing.T) {
	nodes, old := form(t, 2)
	taken := addresses{"n2": free(t)}
	occupy(t, taken)
	overtaken := nodes[1].plan(old, addresses{"n1": free(t)})
	err := nodes[0].plan(old, taken).Switch(t.Context())
	if p, ok := errors.AsType[*Problem](err); !ok || p.Node != "n2" {
		t.Errorf("a port in use gives %v", err)
	}
	if err := overtaken.Switch(t.Context()); !errors.Is(err, core.ErrAddressesChanged) {
		t.Errorf("an overtaken change gives %v", err)
	}
	await(t, nodes, old)
	if spare := nodes[0].Member.View().Named("n2").Spare; len(spare) > 0 {
		t.Errorf("n2 keeps %v", spare)
	}
}

// The log passes through the pinned addresses and then others, neither of which may end the pins.
func TestRenumberingBackToEarlierAddresses(t *testing.T) {
	nodes, first := form(t, 2)
	second := addresses{"n1": free(t), "n2": free(t)}
	nodes[0].change(first, second)
	back := func(current addresses) (addresses, error) {
		if fmt.Sprint(current) != fmt.Sprint(second) {
			t.Errorf("the files have %v, want %v", current, second)
		}
		return first, nil
	}
	if err := membership.Renumber(nodes[0].dir, back); !errors.Is(err, membership.ErrRunning) {
		t.Errorf("renumbering a running member gives %v", err)
	}
	restart(nodes, func(n *node) { must(t, membership.Renumber(n.dir, back)) })
	await(t, nodes, first)
	nodes[0].change(first, second)
	await(t, nodes, second)
}

func TestAnOlderUpdateOfKeysKeepsTheAddresses(t *testing.T) {
	nodes, old := form(t, 1)
	before, err := membership.Self(nodes[0].dir)
	must(t, err)
	next := addresses{"n1": free(t)}
	nodes[0].change(old, next)
	must(t, nodes[0].Member.UpdateMember(t.Context(), before))
	await(t, nodes, next)
}

func TestAMistypedPinYieldsToALaterChange(t *testing.T) {
	nodes, at := form(t, 3)
	nodes[1].stop()
	must(t, membership.Renumber(nodes[1].dir, func(addresses) (addresses, error) { return addresses{"n3": free(t)}, nil }))
	if !testenv.PollFor(testenv.Hang, func() bool { return nodes[0].Member.View().Named("n2").State != core.Up }) {
		t.Fatal("n2 is still up")
	}
	next := addresses{"n3": free(t)}
	nodes[0].change(at, next, "n2")
	nodes[1].start()
	at["n3"] = next["n3"]
	await(t, nodes, at)
}

func TestAPinSurvivesAnEarlierChangeThatTheMemberMissed(t *testing.T) {
	nodes, old := form(t, 3)
	nodes[2].stop()
	testenv.Await(t, "the loss of n3", func() bool { return nodes[0].Member.View().Named("n3").State != core.Up })
	nodes[0].change(old, addresses{"n2": free(t)}, "n3")
	next := addresses{"n1": free(t), "n2": free(t), "n3": free(t)}
	for _, n := range nodes {
		n.stop()
		must(t, membership.Renumber(n.dir, func(addresses) (addresses, error) { return next, nil }))
	}
	logged := func(name string) func() bool {
		return func() bool {
			roster, err := nodes[2].Member.Roster(t.Context())
			return err == nil && slices.Equal(roster.Named(name).Addresses, next[name])
		}
	}
	nodes[0].start()
	nodes[2].start()
	testenv.Await(t, "the new address of n3", logged("n3"))
	nodes[0].stop()
	nodes[1].start()
	testenv.Await(t, "the new address of n2, which needs the vote of n3", logged("n2"))
}
