package etcd_test

import (
	"context"
	"net"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
)

func must[T any](v T, err error) T { return storetest.Must(v, err) }

var check = storetest.Check

func newCluster(t testing.TB, size int, c settings.Coordination) []*storetest.Node {
	return storetest.Cluster(t, size, c, func(ctx context.Context, store *replica.Service, l net.Listener) { etcd.NewServer(store).Serve(ctx, l) })
}

func connect(t testing.TB, addresses ...string) *clientv3.Client {
	c := must(clientv3.New(clientv3.Config{Endpoints: addresses, Logger: zap.NewNop(), MaxCallSendMsgSize: 8 << 20}))
	t.Cleanup(func() { c.Close() })
	return c
}
