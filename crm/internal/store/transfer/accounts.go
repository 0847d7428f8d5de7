package transfer

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/authpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/boltfile"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// The keys of a snapshot's auth bucket.
const (
	authEnabledKey  = "authEnabled"
	authRevisionKey = "authRevision"
)

func authItems(s *auth.State) boltfile.Bucket {
	enabled := []byte{0}
	if s.Enabled {
		enabled[0] = 1
	}
	return func(yield func(key, value []byte) bool) {
		if yield([]byte(authEnabledKey), enabled) {
			yield([]byte(authRevisionKey), binary.BigEndian.AppendUint64(nil, s.Revision+1))
		}
	}
}

func namedItems[T any](all map[string]T, message func(name []byte, item T) proto.Message) boltfile.Bucket {
	return func(yield func(key, value []byte) bool) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			value, _ := proto.Marshal(message([]byte(name), all[name])) // names are valid UTF-8
			if !yield([]byte(name), value) {
				return
			}
		}
	}
}

func userMessage(name []byte, u auth.User) proto.Message {
	return &authpb.User{Name: name, Password: u.Hash, Roles: u.Roles, Options: &authpb.UserAddOptions{NoPassword: u.NoPassword}}
}

func roleMessage(name []byte, permissions []auth.Permission) proto.Message {
	return &authpb.Role{Name: name, KeyPermission: lists.Map(permissions, auth.Permission.Message)}
}

// addAccount reads an item of the auth, user or role bucket. Users and roles concern all keys, so the import of a prefix omits them.
func (x *snapshotIndex) addAccount(bucket string, item boltfile.Item) (err error) {
	name, partial := string(item.Key), len(x.prefix) > 0
	switch {
	case bucket == authBucket:
		if !partial && name == authEnabledKey && bytes.Equal(item.Value, []byte{1}) {
			x.accounts().Enabled = true
		}
	case partial && bucket == userBucket:
		x.Omitted.Add(Users, name)
	case partial:
		x.Omitted.Add(Roles, name)
	case !utf8.ValidString(name):
		err = errors.New("the name of a user or role is not valid UTF-8")
	case bucket == userBucket:
		var u authpb.User
		err = proto.Unmarshal(item.Value, &u)
		x.accounts().Users[name] = auth.User{Hash: u.Password, NoPassword: u.Options.GetNoPassword(), Roles: u.Roles}
	default:
		var r authpb.Role
		err = proto.Unmarshal(item.Value, &r)
		x.accounts().Roles[name] = lists.Map(r.KeyPermission, auth.PermissionOf)
	}
	return err
}

func (x *snapshotIndex) accounts() *auth.Accounts {
	if x.Accounts == nil {
		x.Accounts = &auth.Accounts{Users: map[string]auth.User{}, Roles: map[string][]auth.Permission{}}
	}
	return x.Accounts
}
