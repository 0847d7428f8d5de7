package auth

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Conflict names a user or role that an import would change.
func (a *Accounts) Conflict(imported *Accounts) error {
	for _, name := range slices.Sorted(maps.Keys(imported.Users)) {
		theirs := imported.Users[name]
		if u, exists := a.Users[name]; exists && !(bytes.Equal(u.Hash, theirs.Hash) && slices.Equal(u.Roles, theirs.Roles)) {
			return status.Errorf(codes.AlreadyExists, "the user %.60q exists with another password hash or other roles", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(imported.Roles)) {
		if permissions, exists := a.Roles[name]; exists && !slices.EqualFunc(permissions, imported.Roles[name], Permission.equals) {
			return status.Errorf(codes.AlreadyExists, "the role %.60q exists with other permissions", name)
		}
	}
	return nil
}

// Load returns the state after an import, or with replace after a restore. The secret is used if this enables authentication.
// Restoring an old password does not make its old tokens valid again.
func (s *State) Load(from *Accounts, secret string, replace bool) (*State, error) {
	next := s.successor()
	if next.Epoch++; replace {
		clear(next.Users)
		clear(next.Roles)
	}
	maps.Copy(next.Roles, from.Roles)
	for name, u := range from.Users {
		if u.Since = next.Revision; bytes.Equal(u.Hash, s.Users[name].Hash) {
			u.Since = s.Users[name].Since
		}
		next.Users[name] = u
	}
	if next.Enabled, next.Secret = from.Enabled || s.Enabled && !replace, ""; next.Enabled || s.keepsTokens() {
		next.Secret = cmp.Or(s.Secret, secret)
	}
	return next, next.Check()
}
