package auth

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Action is a kind of change. The values are stored in the log.
type Action string

// The actions.
const (
	Enable           Action = "enable"
	Disable          Action = "disable"
	AddUser          Action = "add-user"
	DeleteUser       Action = "delete-user"
	SetPassword      Action = "set-password"
	GrantRole        Action = "grant-role"
	RevokeRole       Action = "revoke-role"
	AddRole          Action = "add-role"
	DeleteRole       Action = "delete-role"
	GrantPermission  Action = "grant-permission"
	RevokePermission Action = "revoke-permission"
)

// Change is an operation in the log. Each action uses only some of the fields.
type Change struct {
	Action     Action     `json:"action"`
	User       string     `json:"user,omitempty"`
	Role       string     `json:"role,omitempty"`
	Hash       []byte     `json:"hash,omitempty"`
	NoPassword bool       `json:"no-password,omitempty"`
	Permission Permission `json:"permission,omitzero"`
	Secret     string     `json:"secret,omitempty"` // random, for Enable
}

// String describes a change for the audit trail.
func (c *Change) String() string {
	user, role := fmt.Sprintf("the etcd user %.60q", c.User), fmt.Sprintf("the etcd role %.60q", c.Role)
	return map[Action]string{
		Enable: "enabled etcd authentication", Disable: "disabled etcd authentication",
		AddUser: "added " + user, DeleteUser: "deleted " + user, SetPassword: "set the password of " + user,
		AddRole: "added " + role, DeleteRole: "deleted " + role,
		GrantRole: "granted " + role + " to " + user, RevokeRole: "revoked " + role + " from " + user,
		GrantPermission:  "granted " + c.Permission.String() + " to " + role,
		RevokePermission: "revoked access to " + c.Permission.keys() + " from " + role,
	}[c.Action]
}

// Check refuses a change that no state would accept. The log holds only changes that have passed.
func (c *Change) Check() error {
	switch p := c.Permission; {
	case c.Action == AddUser && c.User == "":
		return rpctypes.ErrGRPCUserEmpty
	case c.Action == AddRole && c.Role == "":
		return rpctypes.ErrGRPCRoleEmpty
	case c.Action == GrantPermission && (len(p.Key) == 0 || !p.has(p.Key)):
		return rpctypes.ErrGRPCInvalidAuthMgmt
	case 6*(len(c.User)+len(c.Role))+2*(len(c.Hash)+len(p.Key)+len(p.End)) > maxSize:
		return errTooLarge
	}
	return nil
}

// Apply returns the state after a change.
func (s *State) Apply(c *Change) (next *State, err error) {
	if c.Action == Enable && s.Enabled || c.Action == Disable && !s.Enabled || c.Action == GrantRole && slices.Contains(s.Users[c.User].Roles, c.Role) {
		return s, nil
	}
	switch next = s.successor(); c.Action {
	case Enable:
		next.Enabled, next.Secret, next.Revision = true, c.Secret, s.Revision // etcd does not count this change
	case Disable:
		next.Enabled, next.Secret = false, ""
	case AddUser, DeleteUser, SetPassword, GrantRole, RevokeRole:
		err = next.changeUser(c)
	case AddRole, DeleteRole, GrantPermission, RevokePermission:
		err = next.changeRole(c)
	default:
		err = rpctypes.ErrGRPCInvalidAuthMgmt
	}
	if s.keepsTokens() {
		next.Secret = s.Secret
	}
	if err = cmp.Or(err, next.Check()); err != nil {
		return nil, err
	}
	if onlyAdds := c.Action == AddUser || c.Action == AddRole || c.Action == GrantRole; !onlyAdds && (s.Enabled || next.Enabled) {
		next.Epoch++
	}
	return next, nil
}

func (s *State) changeUser(c *Change) error {
	u, exists := s.Users[c.User]
	switch {
	case c.Action == AddUser && exists:
		return rpctypes.ErrGRPCUserAlreadyExist
	case c.Action != AddUser && !exists:
		return rpctypes.ErrGRPCUserNotFound
	case s.Enabled && c.User == Root && (c.Action == DeleteUser || c.Action == RevokeRole && c.Role == Root):
		return rpctypes.ErrGRPCInvalidAuthMgmt
	}
	switch c.Action {
	case DeleteUser:
		delete(s.Users, c.User)
		return nil
	case AddUser, SetPassword:
		unchanged := exists && s.keepsTokens() && bytes.Equal(u.Hash, c.Hash)
		if u.NoPassword = u.NoPassword || c.NoPassword; !u.NoPassword && !unchanged {
			u.Hash, u.Since = c.Hash, s.Revision
		}
	case GrantRole:
		if _, exists := s.Roles[c.Role]; !exists && c.Role != Root {
			return rpctypes.ErrGRPCRoleNotFound
		}
		u.Roles = append(slices.Clone(u.Roles), c.Role)
		slices.Sort(u.Roles)
	case RevokeRole:
		if !slices.Contains(u.Roles, c.Role) {
			return rpctypes.ErrGRPCRoleNotGranted
		}
		u = u.without(c.Role)
	}
	s.Users[c.User] = u
	return nil
}

func (u User) without(role string) User {
	u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), func(r string) bool { return r == role })
	return u
}

func (s *State) changeRole(c *Change) error {
	permissions, exists := s.Roles[c.Role]
	switch {
	case s.Enabled && c.Action == DeleteRole && c.Role == Root:
		return rpctypes.ErrGRPCInvalidAuthMgmt
	case c.Action == AddRole && exists:
		return rpctypes.ErrGRPCRoleAlreadyExist
	case c.Action != AddRole && !exists:
		return rpctypes.ErrGRPCRoleNotFound
	}
	others := slices.DeleteFunc(append([]Permission{}, permissions...), c.Permission.sameRange)
	switch c.Action {
	case DeleteRole:
		delete(s.Roles, c.Role)
		for name, u := range s.Users {
			s.Users[name] = u.without(c.Role)
		}
		return nil
	case GrantPermission:
		others = append(others, c.Permission)
		slices.SortStableFunc(others, func(a, b Permission) int { return bytes.Compare(a.Key, b.Key) })
	case RevokePermission:
		if len(others) == len(permissions) {
			return rpctypes.ErrGRPCPermissionNotGranted
		}
	}
	s.Roles[c.Role] = others
	return nil
}
