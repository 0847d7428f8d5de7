package auth

import (
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Root is the name of the role that permits everything, and of the user who must have that role.
const Root = "root"

// Accounts is the part of the state that backups and imports copy. The JSON names are permanent.
type Accounts struct {
	Enabled bool                    `json:"enabled,omitempty"`
	Users   map[string]User         `json:"users,omitempty"`
	Roles   map[string][]Permission `json:"roles,omitempty"` // each sorted by key
}

// State is the authentication state of a store. The zero value is that of a new store.
type State struct {
	Accounts
	// Revision counts changes. etcd reports this number plus one.
	Revision uint64 `json:"revision,omitempty"`
	// Epoch counts the changes that may have taken access away. A permission check is valid for one epoch.
	Epoch uint64 `json:"epoch,omitempty"`
	// Secret signs tokens.
	Secret string `json:"secret,omitempty"`
	// Period is the clock by which tokens expire. Renewed has the last period of tokens that are in use, by their IDs.
	Period  uint64            `json:"period,omitempty"`
	Renewed map[string]uint64 `json:"renewed,omitempty"`
}

// User is an account.
type User struct {
	Hash       []byte   `json:"hash,omitempty"`        // bcrypt
	NoPassword bool     `json:"no-password,omitempty"` // only a certificate identifies this user
	Roles      []string `json:"roles,omitempty"`       // sorted
	Since      uint64   `json:"since,omitempty"`       // the Revision at which the password was set
}

// Permission grants access to Key alone if End is empty, to all keys from Key on if End is one
// zero byte, and otherwise to the keys from Key up to but excluding End.
type Permission struct {
	Mode Mode   `json:"mode"`
	Key  []byte `json:"key"`
	End  []byte `json:"end,omitempty"`
}

// Mode is a kind of access, with etcd's numbers.
type Mode int32

// The modes.
const (
	Read      = Mode(authpb.Permission_READ)
	Write     = Mode(authpb.Permission_WRITE)
	ReadWrite = Mode(authpb.Permission_READWRITE)
)

// PermissionOf converts from etcd's message.
func PermissionOf(p *authpb.Permission) Permission {
	return Permission{Mode(p.GetPermType()), p.GetKey(), p.GetRangeEnd()}
}

// Message converts to etcd's message.
func (p Permission) Message() *authpb.Permission {
	return &authpb.Permission{PermType: authpb.Permission_Type(p.Mode), Key: p.Key, RangeEnd: p.End}
}

var allKeys = []Permission{{Mode: ReadWrite, End: []byte{0}}}

// Permissions returns the effective permissions of a role.
func (a *Accounts) Permissions(role string) []Permission {
	if role == Root {
		return allKeys
	}
	return a.Roles[role]
}

// maxSize lets all accounts fit into one log entry when they are restored.
const maxSize = 1 << 20

var errTooLarge = status.Error(codes.ResourceExhausted, "the users and roles would exceed their limit of 1 MiB")

// size is an upper bound of the length in JSON, where a byte of a name can take six bytes.
func (a *Accounts) size() (bytes int) {
	for name, u := range a.Users {
		bytes += 80 + 6*len(name) + 2*len(u.Hash)
		for _, role := range u.Roles {
			bytes += 3 + 6*len(role)
		}
	}
	for name, permissions := range a.Roles {
		bytes += 8 + 6*len(name)
		for _, p := range permissions {
			bytes += 48 + 2*(len(p.Key)+len(p.End))
		}
	}
	return bytes
}

// Check refuses accounts that are too large, or that enable authentication without an administrator.
func (a *Accounts) Check() error {
	switch root, exists := a.Users[Root]; {
	case a.Enabled && !exists:
		return rpctypes.ErrGRPCRootUserNotExist
	case a.Enabled && !slices.Contains(root.Roles, Root):
		return rpctypes.ErrGRPCRootRoleNotExist
	case a.size() > maxSize:
		return errTooLarge
	}
	return nil
}

// successor returns a copy whose maps may be changed. The slices in them are still shared.
func (s *State) successor() *State {
	next := *s
	next.Users, next.Roles = make(map[string]User, len(s.Users)), make(map[string][]Permission, len(s.Roles))
	maps.Copy(next.Users, s.Users)
	maps.Copy(next.Roles, s.Roles)
	next.Revision++
	return &next
}
