package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/go-zookeeper/zk"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// A survey looks for data that an import does not copy. A failed request does not prevent the import,
// since the user may have access only to the keys, but the failure is reported.

// SurveyEtcd records what a running etcd has besides its current keys.
func (s *Stream) SurveyEtcd(ctx context.Context, conn grpc.ClientConnInterface) {
	record := func(kind Kind, err error, names ...string) {
		if s.Omitted.Add(kind, names...); err != nil && status.Code(err) != codes.Unimplemented {
			s.Omitted.Unchecked(kind, status.Convert(err).Message())
		}
	}
	alarms, err := pb.NewMaintenanceClient(conn).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	record(Alarms, err, lists.Map(alarms.GetAlarms(), func(a *pb.AlarmMember) string { return a.Alarm.String() })...)
	roles, err := pb.NewAuthClient(conn).RoleList(ctx, &pb.AuthRoleListRequest{})
	record(Roles, err, roles.GetRoles()...)
	users, err := pb.NewAuthClient(conn).UserList(ctx, &pb.AuthUserListRequest{})
	record(Users, err, users.GetUsers()...)
	leases, err := pb.NewLeaseClient(conn).LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
	record(Leases, err)
	if s.Omitted.count(Leases, len(leases.GetLeases())); s.Revision > 1 {
		s.Omitted.of(History)
	}
}

const maxV2Listing = 256 << 20

// v2Node is a key or directory of etcd's v2 API.
type v2Node struct {
	Key   string
	Dir   bool
	Nodes []v2Node
}

// SurveyV2 records the keys of etcd's v2 store. get sends an HTTP request to the source.
func (s *Stream) SurveyV2(get func(path string) (*http.Response, error)) {
	response, err := get("/v2/keys/?recursive=true&sorted=true")
	if err != nil {
		s.Omitted.Unchecked(V2Keys, err.Error())
		return
	}
	defer response.Body.Close()
	var listing struct{ Node v2Node }
	switch response.StatusCode {
	case http.StatusNotFound, http.StatusNotImplemented: // the v2 API is disabled
	case http.StatusOK:
		err = json.NewDecoder(io.LimitReader(response.Body, maxV2Listing)).Decode(&listing)
	default:
		err = fmt.Errorf("the v2 API returned HTTP status %d", response.StatusCode)
	}
	if s.omitV2(listing.Node.Nodes); err != nil {
		s.Omitted.Unchecked(V2Keys, err.Error())
	}
}

func (s *Stream) omitV2(nodes []v2Node) {
	for _, n := range nodes {
		if s.omitV2(n.Nodes); !n.Dir {
			s.Omitted.Add(V2Keys, n.Key)
		}
	}
}

// surveyZooKeeper records the contents of /zookeeper that concern the subtree at top.
func (s *Stream) surveyZooKeeper(conn *zk.Conn, top string) {
	for queue := []string{znode.Root}; len(queue) > 0; queue = queue[1:] {
		children, _, err := conn.Children(strings.TrimSuffix(znode.Reserved+"/quota"+queue[0], "/"))
		if err != nil && !errors.Is(err, zk.ErrNoNode) {
			s.Omitted.Unchecked(Quotas, err.Error())
		}
		for _, name := range children {
			if path := znode.Child(queue[0], name); name == "zookeeper_limits" {
				s.Omitted.Add(Quotas, queue[0])
			} else if isCopied(path, top) {
				queue = append(queue, path)
			}
		}
	}
	if servers, _, _ := conn.Get(znode.Reserved + "/config"); len(servers) > 0 { // the znode exists since ZooKeeper 3.5
		s.Omitted.of(Ensemble)
	}
	s.Omitted.of(Expiry)
}
