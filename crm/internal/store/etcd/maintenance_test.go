package etcd_test

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/membership/core"
)

func expectPage(t *testing.T, n *storetest.Node, path string, code int, parts ...string) {
	t.Helper()
	answer := must(http.Get("http://" + n.Address + path))
	defer answer.Body.Close()
	got := string(must(io.ReadAll(answer.Body)))
	if answer.StatusCode != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(got, part) }) {
		t.Errorf("%s: got %d %s, want %d and %q", path, answer.StatusCode, got, code, parts)
	}
}

func TestChecksFailWhenMembersAreDown(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 3, settings.Coordination{Listen: []string{"127.0.0.1:2379"}})
	n, c := nodes[0], connect(t, nodes[0].Address)
	must(c.Put(ctx, "a", ""))
	expectPage(t, n, "/readyz?verbose", 200, "[+]linearizable_read ok\n", "\nok\n")
	expectPage(t, n, "/livez/linearizable_read", 404)
	expectPage(t, n, "/metrics", 200, "\netcd_server_has_leader 1", "\netcd_debugging_mvcc_keys_total 1",
		`grpc_server_handled_total{grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1`)
	nodes[2].Stop()
	n.Await(func(v core.View) bool { return v.Quorum && v.Named("n3").State == core.StateLost })
	want := map[string][]string{"n1": {"http://127.0.0.1:2379"}, "n3": {"http://n3:1"}}
	for _, m := range must(c.MemberList(ctx)).Members {
		if !slices.Equal(m.ClientURLs, want[m.Name]) {
			t.Errorf("%s has the URLs %v", m.Name, m.ClientURLs)
		}
	}
	nodes[1].Stop()
	n.Await(func(v core.View) bool { return !v.Quorum })
	expectPage(t, n, "/health", 503, "RAFT NO LEADER")
	expectPage(t, n, "/health?serializable=true", 200, `"health":"true"`)
	expectPage(t, n, "/livez", 200, "ok\n")
	expectPage(t, n, "/readyz", 503, "[-]linearizable_read failed")
	expectPage(t, n, "/readyz?exclude=linearizable_read", 200)
	expectPage(t, n, "/readyz/serializable_read", 200)
	expectPage(t, n, "/metrics", 200, "\netcd_server_has_leader 0")
}

func TestAFullStoreRaisesAnAlarmOnAllMembers(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 2, settings.Coordination{Limits: settings.Limits{Quota: 64 << 10}, Spaces: []settings.Space{{Prefix: "/small/", Limits: settings.Limits{Quota: 4 << 10}}}})
	writer, n, c := connect(t, nodes[0].Address), nodes[1], connect(t, nodes[1].Address)
	n.Await(func(v core.View) bool { return v.Format >= settings.ExtendedFormat })
	value := strings.Repeat(".", 40<<10)
	refused := func(key string) {
		t.Helper()
		if _, err := writer.Put(ctx, key, value); !errors.Is(err, rpctypes.ErrNoSpace) {
			t.Fatalf("writing %s: %v", key, err)
		}
	}
	refused("/small/a")
	expectPage(t, n, "/health", 200)
	must(writer.Put(ctx, "a", value))
	refused("b")
	expectPage(t, n, "/health", 503, "ALARM NOSPACE")
	expectPage(t, n, "/health?exclude=NOSPACE", 200)
	if got := must(c.Status(ctx, n.Address)).Errors; len(got) != 1 || !strings.Contains(got[0], "alarm:NOSPACE") {
		t.Errorf("the status has the errors %q", got)
	}
	if got := must(c.AlarmDisarm(ctx, &clientv3.AlarmMember{})).Alarms; len(got) != 1 {
		t.Errorf("disarmed %v", got)
	}
	expectPage(t, nodes[0], "/health", 200)
	refused("b")
	must(writer.Delete(ctx, "a"))
	expectPage(t, n, "/health", 200)
	must(pb.NewMaintenanceClient(c.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 7, Alarm: pb.AlarmType_NOSPACE}))
	refused("b")
	must(c.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
	must(writer.Put(ctx, "b", value))
}

func TestMaintenanceCalls(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 2, settings.Coordination{})
	leader, follower := connect(t, nodes[0].Address), connect(t, nodes[1].Address)
	must(leader.Defragment(ctx, nodes[0].Address))
	must(leader.Put(ctx, "a", "1"))
	first := must(leader.HashKV(ctx, nodes[0].Address, 0))
	must(follower.Put(ctx, "a", "2"))
	past, current := must(follower.HashKV(ctx, nodes[1].Address, first.HashRevision)), must(follower.HashKV(ctx, nodes[1].Address, 0))
	if past.Hash != first.Hash || current.Hash == first.Hash {
		t.Errorf("the leader had the hash %d; the follower had %d, then %d", first.Hash, past.Hash, current.Hash)
	}
	if _, err := leader.HashKV(ctx, nodes[0].Address, 99); !errors.Is(err, rpctypes.ErrFutureRev) {
		t.Errorf("the hash of a future revision: %v", err)
	}
	if _, err := leader.MemberRemove(ctx, 1); err == nil || !strings.Contains(err.Error(), "crm cluster remove") {
		t.Errorf("removing a member: %v", err)
	}
	target := nodes[1].Log.View().Self
	if _, err := follower.MoveLeader(ctx, uint64(target)); !errors.Is(err, rpctypes.ErrNotLeader) {
		t.Errorf("moving the leader on a follower: %v", err)
	}
	if _, err := leader.MoveLeader(ctx, 0); !errors.Is(err, rpctypes.ErrBadLeaderTransferee) {
		t.Errorf("moving the leader to an unknown member: %v", err)
	}
	nodes[0].Await(func(v core.View) bool { return v.Named("n2").State == core.Up })
	if must(leader.MoveLeader(ctx, uint64(target))); nodes[0].Log.View().Leader != target {
		t.Error("the leader did not move")
	}
}
