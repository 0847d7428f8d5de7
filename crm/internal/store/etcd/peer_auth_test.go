package etcd_test

import (
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// peerLogin is a user's token on each server. Revoked tokens remain in use until the next login.
type peerLogin struct {
	theirs, ours string
	valid        bool
}

func (d *draw) pick(names ...string) string { return names[d.IntN(len(names))] }

// next draws a request for any service.
func (d *draw) next() (method string, request, answer proto.Message) {
	user := d.pick("ann", "bob")
	if d.enabled && !d.logins["root"].valid {
		user = "root"
	}
	switch n := d.IntN(100); {
	case user == "root", n < 5 && d.exists[user] && !d.logins[user].valid:
		return pb.Auth_Authenticate_FullMethodName, &pb.AuthenticateRequest{Name: user, Password: "password"}, &pb.AuthenticateResponse{}
	case n < 25:
		return d.authCall()
	case n < 40:
		return d.queueCall()
	}
	return d.call()
}

// sender draws the login for a request.
func (d *draw) sender(method string, request proto.Message) peerLogin {
	// etcd 3.4 checks fewer permissions for these methods, and refuses a revoked token even where none is needed.
	lax := strings.Contains(method, "Lease") || strings.HasPrefix(method, "/v3") || method == pb.KV_Txn_FullMethodName || method == pb.KV_Compact_FullMethodName
	switch {
	case d.old && (!d.enabled || method == pb.Auth_Authenticate_FullMethodName):
		return peerLogin{}
	case d.old && lax, hasEmptyRange(request), d.oneIn(2):
		return d.logins["root"]
	}
	return d.logins[d.pick("ann", "ann", "ann", "bob", "bob", "anonymous")]
}

// hasEmptyRange finds a range that ends before its key, or a transaction without keys. The manual lists both as differences.
func hasEmptyRange(request proto.Message) bool {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return hasEmptyRange(kv.Single(r))
	case *pb.DeleteRangeRequest:
		return hasEmptyRange(kv.Single(r))
	case *pb.TxnRequest:
		spans := slices.Collect(kv.Spans(r))
		return len(spans) == 0 || slices.ContainsFunc(spans, func(s kv.Span) bool { return !s.Has(s.Key) })
	}
	return false
}

// record notes the effect of a successful request.
func (d *draw) record(request, theirs, ours proto.Message) {
	revoke := func(name string) {
		d.logins[name] = peerLogin{theirs: d.logins[name].theirs, ours: d.logins[name].ours}
	}
	// Holdfast's tokens outlast changes that keep the password, which the manual lists. Both stores then get etcd's invalid token.
	forget := func(name string) {
		d.logins[name] = peerLogin{theirs: d.logins[name].theirs, ours: d.logins[name].theirs}
	}
	switch r := request.(type) {
	case *pb.AuthenticateRequest:
		d.logins[r.Name] = peerLogin{theirs.(*pb.AuthenticateResponse).Token, ours.(*pb.AuthenticateResponse).Token, true}
	case *pb.AuthEnableRequest:
		d.enabled = true
	case *pb.AuthDisableRequest:
		d.enabled = false
		for name := range d.logins {
			forget(name)
		}
	case *pb.AuthUserAddRequest:
		d.exists[r.Name] = true
	case *pb.AuthUserDeleteRequest:
		d.exists[r.Name] = false
		revoke(r.Name)
	case *pb.AuthUserChangePasswordRequest:
		forget(r.Name)
	case *v3electionpb.CampaignRequest:
		d.leader = ours.(*v3electionpb.CampaignResponse).Leader
	}
}

// permission has one end for each key, because etcd may list a range twice if another range has the same key.
func (d *draw) permission() *authpb.Permission {
	key, end, _ := strings.Cut(d.pick("\x00-b", "a-a/2", "a/1", "a/2-b", "b", "b\x00-c", "c-\x00", "a0-\x00"), "-")
	if !d.old && d.oneIn(20) {
		key, end = d.pick("", "z"), "a"
	}
	return &authpb.Permission{PermType: authpb.Permission_Type(min(2, d.IntN(4))), Key: []byte(key), RangeEnd: []byte(end)}
}

// authCall rarely draws a request that hashes a password.
func (d *draw) authCall() (method string, request, answer proto.Message) {
	user, role, p := d.pick("root", "ann", "bob", "certified"), d.pick("red", "green", "blue"), d.permission()
	if user == "root" {
		role = "root"
	}
	switch n := d.IntN(300); {
	case n < 1:
		return pb.Auth_UserChangePassword_FullMethodName, &pb.AuthUserChangePasswordRequest{Name: user, Password: "password"}, &pb.AuthUserChangePasswordResponse{}
	case n < 2:
		return pb.Auth_Authenticate_FullMethodName, &pb.AuthenticateRequest{Name: user, Password: "wrong"}, &pb.AuthenticateResponse{}
	case n < 4:
		return pb.Auth_UserDelete_FullMethodName, &pb.AuthUserDeleteRequest{Name: user}, &pb.AuthUserDeleteResponse{}
	case n < 7:
		return pb.Auth_AuthDisable_FullMethodName, &pb.AuthDisableRequest{}, &pb.AuthDisableResponse{}
	case n < 10:
		return pb.Auth_RoleDelete_FullMethodName, &pb.AuthRoleDeleteRequest{Role: role}, &pb.AuthRoleDeleteResponse{}
	case n < 20:
		return pb.Auth_AuthEnable_FullMethodName, &pb.AuthEnableRequest{}, &pb.AuthEnableResponse{}
	case n < 30, !d.exists[user] && d.oneIn(2):
		options := &authpb.UserAddOptions{NoPassword: user == "certified" || d.exists[user]}
		return pb.Auth_UserAdd_FullMethodName, &pb.AuthUserAddRequest{Name: user, Password: "password", Options: options}, &pb.AuthUserAddResponse{}
	case n < 60:
		return pb.Auth_RoleAdd_FullMethodName, &pb.AuthRoleAddRequest{Name: d.pick(role, role, role, "")}, &pb.AuthRoleAddResponse{}
	case n < 110:
		return pb.Auth_UserGrantRole_FullMethodName, &pb.AuthUserGrantRoleRequest{User: user, Role: role}, &pb.AuthUserGrantRoleResponse{}
	case n < 125:
		return pb.Auth_UserRevokeRole_FullMethodName, &pb.AuthUserRevokeRoleRequest{Name: user, Role: role}, &pb.AuthUserRevokeRoleResponse{}
	case n < 195:
		return pb.Auth_RoleGrantPermission_FullMethodName, &pb.AuthRoleGrantPermissionRequest{Name: role, Perm: p}, &pb.AuthRoleGrantPermissionResponse{}
	case n < 230:
		return pb.Auth_RoleRevokePermission_FullMethodName, &pb.AuthRoleRevokePermissionRequest{Role: role, Key: p.Key, RangeEnd: p.RangeEnd}, &pb.AuthRoleRevokePermissionResponse{}
	case n < 255 && !(d.old && role == "root"): // etcd 3.4 does not list root's implicit permission
		return pb.Auth_RoleGet_FullMethodName, &pb.AuthRoleGetRequest{Role: role}, &pb.AuthRoleGetResponse{}
	case n < 270:
		return pb.Auth_UserGet_FullMethodName, &pb.AuthUserGetRequest{Name: user}, &pb.AuthUserGetResponse{}
	case n < 280:
		return pb.Auth_UserList_FullMethodName, &pb.AuthUserListRequest{}, &pb.AuthUserListResponse{}
	case n < 290, d.old:
		return pb.Auth_RoleList_FullMethodName, &pb.AuthRoleListRequest{}, &pb.AuthRoleListResponse{}
	}
	return pb.Auth_AuthStatus_FullMethodName, &pb.AuthStatusRequest{}, &pb.AuthStatusResponse{}
}

// queueCall draws a request for a lock or an election. Each lease has its own queue, so that no call waits.
func (d *draw) queueCall() (method string, request, answer proto.Message) {
	lease := 1 + d.Int64N(3)
	name, value := fmt.Append(nil, "b/", lease), fmt.Append(nil, d.IntN(3))
	switch d.IntN(7) {
	case 0:
		return v3lockpb.Lock_Lock_FullMethodName, &v3lockpb.LockRequest{Name: name, Lease: lease}, &v3lockpb.LockResponse{}
	case 1:
		return v3lockpb.Lock_Unlock_FullMethodName, &v3lockpb.UnlockRequest{Key: fmt.Append(name, "/", lease)}, &v3lockpb.UnlockResponse{}
	case 2, 3:
		return v3electionpb.Election_Campaign_FullMethodName, &v3electionpb.CampaignRequest{Name: name, Lease: lease, Value: value}, &v3electionpb.CampaignResponse{}
	case 4:
		return v3electionpb.Election_Proclaim_FullMethodName, &v3electionpb.ProclaimRequest{Leader: d.leader, Value: value}, &v3electionpb.ProclaimResponse{}
	case 5:
		return v3electionpb.Election_Resign_FullMethodName, &v3electionpb.ResignRequest{Leader: d.leader}, &v3electionpb.ResignResponse{}
	}
	return v3electionpb.Election_Leader_FullMethodName, &v3electionpb.LeaderRequest{Name: []byte(d.pick(string(name), "b"))}, &v3electionpb.LeaderResponse{}
}
