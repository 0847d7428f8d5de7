package etcd

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/holdfast-ha/holdfast/crm/internal/access/audit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
)

// Version is the release of etcd whose API is served. Clients choose features by it.
const Version = "3.6.0"

// Server answers for one node.
type Server struct {
	pb.UnimplementedKVServer
	pb.UnimplementedWatchServer
	pb.UnimplementedLeaseServer
	v3lockpb.UnimplementedLockServer
	v3electionpb.UnimplementedElectionServer
	pb.UnimplementedClusterServer
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedAuthServer

	// Names answers below /names/. Set it before the first request.
	Names http.Handler
	// These fields are optional. Set them before the first connection.
	Authority     tlsfiles.Authority
	Audit         *audit.Trail
	DaemonMetrics prometheus.Gatherer // added to /metrics
	Log           hclog.Logger

	files                   tlsfiles.Cache
	tokens                  seenTokens
	loopback, network       connectionSlots
	refusalLog, leaderMoves cooldown
	metrics                 func() *metrics
	scraped                 chan uint64 // the raft term at the first scrape

	store  *replica.Service
	memory *memory
	logins *logins
	scans  *scanSlots
	shared func() *grpc.Server // for Answer; a node without clients never makes it
}

// NewServer listens nowhere yet.
func NewServer(store *replica.Service) *Server {
	s := &Server{store: store, Names: http.NotFoundHandler(), memory: &memory{turn: make(chan struct{}, 1), accounts: map[*account]bool{}}, scans: newScanSlots()}
	s.logins, s.tokens.open, s.Audit = newLogins(), map[string]int{}, audit.InMemory()
	s.Log, s.DaemonMetrics = hclog.NewNullLogger(), prometheus.Gatherers{}
	s.metrics, s.scraped = sync.OnceValue(newMetrics), make(chan uint64, 1)
	s.shared = sync.OnceValue(func() *grpc.Server { return s.newGRPC() })
	return s
}

// method is a served method of a service, with the paths of its JSON form.
type method struct {
	service *grpc.ServiceDesc
	name    string
	paths   string
}

var served = []method{
	{&pb.KV_ServiceDesc, "Range", "kv/range"},
	{&pb.KV_ServiceDesc, "Put", "kv/put"},
	{&pb.KV_ServiceDesc, "DeleteRange", "kv/deleterange"},
	{&pb.KV_ServiceDesc, "Txn", "kv/txn"},
	{&pb.KV_ServiceDesc, "Compact", "kv/compaction"},
	{&pb.Watch_ServiceDesc, "Watch", "watch"},
	{&pb.Lease_ServiceDesc, "LeaseGrant", "lease/grant"},
	{&pb.Lease_ServiceDesc, "LeaseRevoke", "lease/revoke kv/lease/revoke"},
	{&pb.Lease_ServiceDesc, "LeaseKeepAlive", "lease/keepalive"},
	{&pb.Lease_ServiceDesc, "LeaseTimeToLive", "lease/timetolive kv/lease/timetolive"},
	{&pb.Lease_ServiceDesc, "LeaseLeases", "lease/leases kv/lease/leases"},
	{&v3lockpb.Lock_ServiceDesc, "Lock", "lock/lock"},
	{&v3lockpb.Lock_ServiceDesc, "Unlock", "lock/unlock"},
	{&v3electionpb.Election_ServiceDesc, "Campaign", "election/campaign"},
	{&v3electionpb.Election_ServiceDesc, "Proclaim", "election/proclaim"},
	{&v3electionpb.Election_ServiceDesc, "Leader", "election/leader"},
	{&v3electionpb.Election_ServiceDesc, "Observe", "election/observe"},
	{&v3electionpb.Election_ServiceDesc, "Resign", "election/resign"},
	{&pb.Cluster_ServiceDesc, "MemberList", "cluster/member/list"},
	{&pb.Maintenance_ServiceDesc, "Snapshot", "maintenance/snapshot"},
	{&pb.Maintenance_ServiceDesc, "Defragment", "maintenance/defragment"},
	{&pb.Maintenance_ServiceDesc, "Hash", "maintenance/hash"},
	{&pb.Maintenance_ServiceDesc, "HashKV", "maintenance/hashkv"},
	{&pb.Maintenance_ServiceDesc, "MoveLeader", "maintenance/transfer-leadership"},
	{&pb.Maintenance_ServiceDesc, "Status", "maintenance/status"},
	{&pb.Maintenance_ServiceDesc, "Alarm", "maintenance/alarm"},
	{&pb.Auth_ServiceDesc, "Authenticate", "auth/authenticate"},
	{&pb.Auth_ServiceDesc, "AuthStatus", "auth/status"},
	{&pb.Auth_ServiceDesc, "AuthEnable", "auth/enable"},
	{&pb.Auth_ServiceDesc, "AuthDisable", "auth/disable"},
	{&pb.Auth_ServiceDesc, "UserAdd", "auth/user/add"},
	{&pb.Auth_ServiceDesc, "UserGet", "auth/user/get"},
	{&pb.Auth_ServiceDesc, "UserList", "auth/user/list"},
	{&pb.Auth_ServiceDesc, "UserDelete", "auth/user/delete"},
	{&pb.Auth_ServiceDesc, "UserChangePassword", "auth/user/changepw"},
	{&pb.Auth_ServiceDesc, "UserGrantRole", "auth/user/grant"},
	{&pb.Auth_ServiceDesc, "UserRevokeRole", "auth/user/revoke"},
	{&pb.Auth_ServiceDesc, "RoleAdd", "auth/role/add"},
	{&pb.Auth_ServiceDesc, "RoleGet", "auth/role/get"},
	{&pb.Auth_ServiceDesc, "RoleList", "auth/role/list"},
	{&pb.Auth_ServiceDesc, "RoleDelete", "auth/role/delete"},
	{&pb.Auth_ServiceDesc, "RoleGrantPermission", "auth/role/grant"},
	{&pb.Auth_ServiceDesc, "RoleRevokePermission", "auth/role/revoke"},
}

// servedOf is a service without the methods that are not served.
func servedOf(service *grpc.ServiceDesc, wanted func(method) bool) *grpc.ServiceDesc {
	lacks := func(name string) bool {
		return !slices.ContainsFunc(served, func(m method) bool { return m.service == service && m.name == name && wanted(m) })
	}
	own := *service
	own.Methods = slices.DeleteFunc(slices.Clone(own.Methods), func(m grpc.MethodDesc) bool { return lacks(m.MethodName) })
	own.Streams = slices.DeleteFunc(slices.Clone(own.Streams), func(m grpc.StreamDesc) bool { return lacks(m.StreamName) })
	return &own
}

// byPath has for each path of the JSON form a service with just that method.
var byPath = sync.OnceValue(func() map[string]*grpc.ServiceDesc {
	all := map[string]*grpc.ServiceDesc{}
	for _, m := range served {
		for path := range strings.FieldsSeq(m.paths) {
			all[path] = servedOf(m.service, func(o method) bool { return o == m })
		}
	}
	return all
})

// maxMessage allows the largest configurable request, because the setting can change while a server runs. [kv.Check] applies the setting.
const maxMessage = settings.MaxRequestLimit + kv.MessageOverhead

func (s *Server) newGRPC(options ...grpc.ServerOption) *grpc.Server {
	g := grpc.NewServer(append(options,
		grpc.MaxRecvMsgSize(maxMessage), grpc.UnaryInterceptor(s.admitCall), grpc.StreamInterceptor(s.observeStream),
		grpc.StaticStreamWindowSize(256<<10), grpc.StaticConnWindowSize(1<<20), // dynamic windows cost a ping for most requests
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
			name, _ := grpc.MethodFromServerStream(stream)
			return notServed(name)
		}),
	)...)
	for i, m := range served {
		if i == 0 || served[i-1].service != m.service {
			g.RegisterService(servedOf(m.service, func(method) bool { return true }), s)
		}
	}
	return g
}

// observeCall handles a unary request and records its latency.
func (s *Server) observeCall(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	began, call := time.Now(), s.startCall(info.FullMethod)
	answer, err := accountCall(ctx, request, info, handle)
	took := time.Since(began)
	call.finish(took, err)
	s.store.ObserveRequest("etcd", took, err != nil)
	return answer, err
}

// header says who answers, and at which revision.
func (s *Server) header(revision int64) *pb.ResponseHeader {
	v := s.store.Log.View()
	return &pb.ResponseHeader{ClusterId: clusterID(v.ClusterID), MemberId: uint64(v.Self), RaftTerm: v.Term, Revision: revision}
}

// clusterID is the number that the first 16 digits of a cluster's id spell.
func clusterID(id string) uint64 {
	n, _ := strconv.ParseUint(id[:min(len(id), 16)], 16, 64) // an id is hexadecimal
	return n
}
