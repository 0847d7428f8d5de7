package etcd_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/memnet"
)

// node is a member with a real log and a store, and without a cluster manager.
type node struct {
	*replica.Copy
	t       testing.TB
	net     *memnet.Network
	dir     string
	state   *state.State
	member  *membership.Member
	server  *etcd.Server
	address string
	stop    func()
}

func (n *node) Apply(core.Entry) any                 { return nil }
func (n *node) ApplyData(e core.Entry, own bool) any { return n.Copy.ApplyData(n.state, e, own) }
func (n *node) Snapshot() ([]byte, error)            { return n.Freeze()() }
func (n *node) Freeze() func() ([]byte, error)       { return n.Copy.Freeze(n.state) }
func (n *node) Restore(b []byte) error               { _, err := n.Copy.Restore(b); return err }

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (n *node) start() {
	n.Copy = replica.NewCopy(hclog.NewNullLogger())
	cfg := membership.DefaultConfig()
	cfg.Dir, cfg.RunDir, cfg.App, cfg.Transport = filepath.Join(n.dir, "lib"), filepath.Join(n.dir, "run"), n, n.net.Transport()
	cfg.Timing.SnapshotBytes, cfg.Timing.KeepEntries = 16<<10, 5
	n.member = must(membership.Open(n.t.Context(), cfg))
	service := replica.NewService(n.Copy, n.member, func() *state.State { return n.state })
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	n.server, n.address = etcd.NewServer(service), l.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { service.Run(ctx) })
	work.Go(func() { n.server.Serve(ctx, l) })
	n.stop = sync.OnceFunc(func() {
		cancel()
		work.Wait()
		check(n.member.Close())
	})
	n.t.Cleanup(n.stop)
}

// newCluster returns when all its nodes vote.
func newCluster(t testing.TB, size int, c settings.Coordination) (nodes []*node) {
	network, s := memnet.New(nil), state.New()
	s.Config.Cluster.Coordination = &c
	for i := range size {
		n, name := &node{t: t, net: network, dir: t.TempDir(), state: s}, fmt.Sprint("n", i+1)
		key := sha256.Sum256([]byte(name))
		self := core.Peer{Name: name, Addresses: []string{name + ":7413"}, Key: key[:], Cert: key[:]}
		if i == 0 {
			check(membership.Bootstrap(filepath.Join(n.dir, "lib"), membership.Init{ClusterName: "test", Self: self}))
		} else {
			check(nodes[0].member.AddToken(t.Context(), name, key[:], time.Hour))
			check(membership.Prepare(filepath.Join(n.dir, "lib"), must(nodes[0].member.Admit(t.Context(), membership.JoinRequest{Token: name, Hash: key[:], Peer: self}))))
		}
		n.start()
		nodes = append(nodes, n)
		n.await(func(v core.View) bool { return v.Quorum && v.Voters() == i+1 })
	}
	return nodes
}

func (n *node) await(holds func(core.View) bool) {
	views, stop := n.member.Watch()
	defer stop()
	for v := range views {
		if holds(v) {
			return
		}
	}
}

func connect(t testing.TB, addresses ...string) *clientv3.Client {
	c := must(clientv3.New(clientv3.Config{Endpoints: addresses, Logger: zap.NewNop(), MaxCallSendMsgSize: 8 << 20}))
	t.Cleanup(func() { c.Close() })
	return c
}
