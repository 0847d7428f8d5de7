package etcd_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestConfiguredLimits(t *testing.T) {
	t.Parallel()
	in := settings.Coordination{Limits: settings.Limits{Quota: 6 << 20}, Capacity: settings.Capacity{MaxRequestSize: settings.MaxRequestLimit, MaxTxnOps: 200, MaxWatches: 10}}
	ctx, c := t.Context(), connect(t, newCluster(t, 1, in)[0].Address)
	var puts []clientv3.Op
	for i := range 200 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint(i), strings.Repeat(".", 25<<10)))
	}
	must(c.Txn(ctx).Then(puts...).Commit())
	if _, err := c.Put(ctx, "more", strings.Repeat(".", 2<<20)); !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Errorf("a full store returns %v", err)
	}
	if answer := <-c.Watch(ctx, strings.Repeat("k", 11<<10), clientv3.WithCreatedNotify()); !strings.Contains(fmt.Sprint(answer.Err()), "max-watches") {
		t.Errorf("a watch above the limit returns %v", answer.Err())
	}
}

func TestAQuietWatchResumesAfterARestart(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{Limits: settings.Limits{Quota: 64 << 10}})[0]
	c := connect(t, n.Address)
	from := clientv3.WithRev(must(c.Put(ctx, "/quiet", "before")).Header.Revision + 1)
	for range 20 {
		must(c.Put(ctx, "/busy", strings.Repeat(".", 16<<10)))
	}
	n.Stop()
	n.Start()
	n.Await(func(v core.View) bool { return v.Quorum })
	c = connect(t, n.Address)
	must(c.Put(ctx, "/quiet", "after"))
	if answer := <-c.Watch(ctx, "/quiet", from, clientv3.WithPrefix()); len(answer.Events) != 1 || string(answer.Events[0].Kv.Value) != "after" {
		t.Errorf("the quiet watch gets %+v", answer)
	}
	if answer := <-c.Watch(ctx, "/busy", from); !errors.Is(answer.Err(), rpctypes.ErrCompacted) {
		t.Errorf("the busy watch gets %v", answer.Err())
	}
}
