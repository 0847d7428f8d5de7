package etcd

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Authenticate exchanges a password for a token.
//
// Unlike in etcd, the correct password gets a token while authentication is still disabled. The client's streams then
// carry its identity, so enabling authentication can end the streams of other clients and keep these.
func (s *Server) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	store, err := s.freshest(ctx)
	if err != nil {
		return nil, err
	}
	state, view := store.Auth(), s.store.Log.View()
	user, exists := state.Users[r.Name]
	if !state.Enabled && (len(user.Hash) == 0 || view.Format < settings.AccessFormat) {
		return nil, rpctypes.ErrGRPCAuthNotEnabled
	}
	source := loginSource{address: callerOf(ctx).Address}
	if exists { // an unknown name is not recorded, because it may be a misplaced password
		source.user = r.Name
	}
	err = status.Error(codes.Unknown, "auth: authentication failed, password was given for no password user")
	if !user.NoPassword {
		err = s.logins.verify(ctx, source, user.Hash, r.Password)
	}
	if err != nil {
		s.Audit.Refused(callerOf(ctx).author(source.user), "etcd login", status.Convert(err).Message())
	} else if state.Period == 0 && view.Format >= settings.AccessFormat && view.Quorum {
		if s.beginPeriod(ctx, state) == nil { // the first period fixes the secret
			state = state.After(&auth.Report{Begin: 1, Secret: s.store.Store().Auth().Secret})
		}
	}
	switch {
	case !state.Enabled && (err != nil || state.Period == 0):
		return nil, rpctypes.ErrGRPCAuthNotEnabled
	case err != nil:
		return nil, err
	}
	return &pb.AuthenticateResponse{Header: s.header(store.Revision), Token: state.Token(r.Name, rand.Text()[:12])}, nil
}

// AuthStatus reports whether authentication is enabled. It needs no token, but refuses an invalid token.
func (s *Server) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	store, err := s.freshest(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := s.enforce(ctx, store, true, isAuthenticated); errors.Is(err, rpctypes.ErrGRPCInvalidAuthToken) {
		return nil, err
	}
	return &pb.AuthStatusResponse{Header: s.header(store.Revision), Enabled: store.Auth().Enabled, AuthRevision: store.Auth().Revision + 1}, nil
}

// changeAuth writes a change of users or roles to the log.
func (s *Server) changeAuth(ctx context.Context, c auth.Change) (*pb.ResponseHeader, error) {
	if s.store.Log.View().Format < settings.ExtendedFormat {
		return nil, kv.ErrAuthNeedsUpgrade
	}
	if err := c.Check(); err != nil {
		return nil, err
	}
	a, err := s.latest(ctx, isRoot)
	if err != nil {
		return nil, err
	}
	revision := a.store.Revision
	if next, err := a.store.Auth().Apply(&c); err != nil || next == a.store.Auth() { // nothing to record
		return s.header(revision), err
	}
	err = s.audited(ctx, c.String(), func() error {
		result := s.propose(ctx, kv.Op{Auth: &c}, isRoot)(ctx)
		revision = result.Revision
		return result.Err
	})
	return s.header(revision), err
}

// AuthEnable makes the client ports require credentials.
func (s *Server) AuthEnable(ctx context.Context, _ *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.Enable, Secret: rand.Text()})
	return &pb.AuthEnableResponse{Header: header}, err
}

// AuthDisable turns authentication off.
func (s *Server) AuthDisable(ctx context.Context, _ *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.Disable})
	return &pb.AuthDisableResponse{Header: header}, err
}

// UserAdd creates a user.
func (s *Server) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (_ *pb.AuthUserAddResponse, err error) {
	var hash []byte
	if !r.Options.GetNoPassword() {
		if hash, err = s.logins.hash(ctx, r.Password, r.HashedPassword); err != nil {
			return nil, err
		}
	}
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.AddUser, User: r.Name, Hash: hash, NoPassword: r.Options.GetNoPassword()})
	return &pb.AuthUserAddResponse{Header: header}, err
}

// UserChangePassword sets a password. A different one invalidates the user's tokens. As in etcd, an empty password blocks logins.
func (s *Server) UserChangePassword(ctx context.Context, r *pb.AuthUserChangePasswordRequest) (_ *pb.AuthUserChangePasswordResponse, err error) {
	var hash []byte
	if old := s.store.Store().Auth().Users[r.Name].Hash; r.Password != "" && s.logins.compare(ctx, old, r.Password) == nil {
		hash = old
	} else if r.Password != "" || r.HashedPassword != "" {
		if hash, err = s.logins.hash(ctx, r.Password, r.HashedPassword); err != nil {
			return nil, err
		}
	}
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.SetPassword, User: r.Name, Hash: hash})
	return &pb.AuthUserChangePasswordResponse{Header: header}, err
}

// UserDelete deletes a user.
func (s *Server) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.DeleteUser, User: r.Name})
	return &pb.AuthUserDeleteResponse{Header: header}, err
}

// UserGrantRole gives a role to a user.
func (s *Server) UserGrantRole(ctx context.Context, r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.GrantRole, User: r.User, Role: r.Role})
	return &pb.AuthUserGrantRoleResponse{Header: header}, err
}

// UserRevokeRole takes a role from a user.
func (s *Server) UserRevokeRole(ctx context.Context, r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.RevokeRole, User: r.Name, Role: r.Role})
	return &pb.AuthUserRevokeRoleResponse{Header: header}, err
}

// RoleAdd creates a role.
func (s *Server) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.AddRole, Role: r.Name})
	return &pb.AuthRoleAddResponse{Header: header}, err
}

// RoleDelete deletes a role and takes it from all users.
func (s *Server) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.DeleteRole, Role: r.Role})
	return &pb.AuthRoleDeleteResponse{Header: header}, err
}

// RoleGrantPermission sets a role's access to a range of keys.
func (s *Server) RoleGrantPermission(ctx context.Context, r *pb.AuthRoleGrantPermissionRequest) (*pb.AuthRoleGrantPermissionResponse, error) {
	if r.Perm == nil {
		return nil, rpctypes.ErrGRPCPermissionNotGiven
	}
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.GrantPermission, Role: r.Name, Permission: auth.PermissionOf(r.Perm)})
	return &pb.AuthRoleGrantPermissionResponse{Header: header}, err
}

// RoleRevokePermission removes a range of keys from a role.
func (s *Server) RoleRevokePermission(ctx context.Context, r *pb.AuthRoleRevokePermissionRequest) (*pb.AuthRoleRevokePermissionResponse, error) {
	header, err := s.changeAuth(ctx, auth.Change{Action: auth.RevokePermission, Role: r.Role, Permission: auth.Permission{Key: r.Key, End: r.RangeEnd}})
	return &pb.AuthRoleRevokePermissionResponse{Header: header}, err
}

// UserList lists all users.
func (s *Server) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	a, err := s.latest(ctx, isRoot)
	if err != nil {
		return nil, err
	}
	return &pb.AuthUserListResponse{Header: s.header(a.store.Revision), Users: slices.Sorted(maps.Keys(a.store.Auth().Users))}, nil
}

// RoleList lists all roles.
func (s *Server) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	a, err := s.latest(ctx, isRoot)
	if err != nil {
		return nil, err
	}
	return &pb.AuthRoleListResponse{Header: s.header(a.store.Revision), Roles: slices.Sorted(maps.Keys(a.store.Auth().Roles))}, nil
}

// UserGet lists a user's roles, for root or for that user.
func (s *Server) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	a, err := s.latest(ctx, func(a access) bool { return a.Root || !a.spacesOnly && a.Name == r.Name })
	if err != nil {
		return nil, err
	}
	user, exists := a.store.Auth().Users[r.Name]
	if !exists {
		return nil, rpctypes.ErrGRPCUserNotFound
	}
	return &pb.AuthUserGetResponse{Header: s.header(a.store.Revision), Roles: user.Roles}, nil
}

// RoleGet lists a role's permissions, for root or for a user with that role.
func (s *Server) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	a, err := s.latest(ctx, func(a access) bool { return a.Root || slices.Contains(a.Roles, r.Role) })
	if err != nil {
		return nil, err
	}
	if _, exists := a.store.Auth().Roles[r.Role]; !exists {
		return nil, rpctypes.ErrGRPCRoleNotFound
	}
	return &pb.AuthRoleGetResponse{Header: s.header(a.store.Revision), Perm: lists.Map(a.store.Auth().Permissions(r.Role), auth.Permission.Message)}, nil
}
