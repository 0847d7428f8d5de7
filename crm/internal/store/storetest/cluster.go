package storetest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/memnet"
)

// Protocol answers a node's clients until ctx ends.
type Protocol func(ctx context.Context, store *replica.Service, l net.Listener)

// Node is a member with a real log and a store, and without a cluster manager.
type Node struct {
	*replica.Service
	Address string // at which it answers; another one after each start
	Stop    func()

	t      testing.TB
	serve  Protocol
	net    *memnet.Network
	dir    string
	state  *state.State
	member *membership.Member
}

// machine has only the data lane.
type machine struct {
	*replica.Copy
	state *state.State
}

func (m machine) Apply(core.Entry) any                      { return nil }
func (m machine) ApplyData(e core.Entry, own bool) any      { return m.Copy.ApplyData(m.state, e, own) }
func (m machine) Snapshot() ([]byte, error)                 { return m.Freeze()(nil) }
func (m machine) Freeze() func(head []byte) ([]byte, error) { return m.Copy.Freeze(m.state) }
func (m machine) Restore(b []byte) error                    { _, err := m.Copy.Restore(b); return err }

func (m machine) FreezeBulk() func(io.Writer) ([]byte, error) { return m.Copy.FreezeBulk(m.state) }

func (m machine) RestoreBulk(b []byte, open func() (fs.File, error)) error {
	_, err := m.Copy.RestoreBulk(b, open)
	return err
}

// Must is for what a test only sets up.
func Must[T any](v T, err error) T {
	Check(err)
	return v
}

// Check is Must without a value.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Start starts a node that is stopped. It takes snapshots often.
func (n *Node) Start() {
	own, cfg := replica.NewCopy(hclog.NewNullLogger()), membership.DefaultConfig()
	cfg.Dir, cfg.RunDir, cfg.App, cfg.Transport = filepath.Join(n.dir, "lib"), filepath.Join(n.dir, "run"), machine{own, n.state}, n.net.Transport()
	cfg.Timing.SnapshotBytes, cfg.Timing.SnapshotChunk, cfg.Timing.KeepEntries = 16<<10, 8<<10, 5
	n.member = Must(membership.Open(n.t.Context(), cfg))
	l := Must(net.Listen("tcp", "127.0.0.1:0"))
	n.Service, n.Address = replica.NewService(own, n.member, func() *state.State { return n.state }), l.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { n.Run(ctx) })
	work.Go(func() { n.serve(ctx, n.Service, l) })
	n.Stop = sync.OnceFunc(func() {
		cancel()
		work.Wait()
		Check(n.member.Close())
	})
	n.t.Cleanup(n.Stop)
}

// Cluster returns when all its nodes vote.
func Cluster(t testing.TB, size int, c settings.Coordination, serve Protocol) (nodes []*Node) {
	network, s := memnet.New(nil), state.New()
	s.Config.Cluster.Coordination = &c
	for i := range size {
		n, name := &Node{t: t, serve: serve, net: network, dir: t.TempDir(), state: s}, fmt.Sprint("n", i+1)
		key := sha256.Sum256([]byte(name))
		self := core.Peer{Name: name, Addresses: []string{name + ":7413"}, Key: key[:], Cert: key[:]}
		if i == 0 {
			Check(membership.Bootstrap(filepath.Join(n.dir, "lib"), membership.Init{ClusterName: "test", Self: self}))
		} else {
			Check(nodes[0].member.AddToken(t.Context(), name, key[:], time.Hour))
			Check(membership.Prepare(filepath.Join(n.dir, "lib"), Must(nodes[0].member.Admit(t.Context(), membership.JoinRequest{Token: name, Hash: key[:], Peer: self}))))
		}
		n.Start()
		nodes = append(nodes, n)
		n.Await(func(v core.View) bool { return v.Quorum && v.Voters() == i+1 })
	}
	return nodes
}

// Await returns when a node's view fulfils a condition.
func (n *Node) Await(holds func(core.View) bool) {
	views, stop := n.member.Watch()
	defer stop()
	for v := range views {
		if holds(v) {
			return
		}
	}
}

// AwaitReplay returns when the store has all entries that the node's disk records as committed.
func (n *Node) AwaitReplay() {
	if !testenv.Poll(n.member.Replayed) {
		n.t.Fatal("the log was not replayed")
	}
	Check(n.CatchUp(n.t.Context()))
}
