package auth

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
)

// Revived describes the access that loading other accounts would give, and that these accounts do not give.
// With replace, the other accounts also decide whether authentication is enabled.
func (a *Accounts) Revived(from *Accounts, replace bool) (changes []string) {
	if replace && a.Enabled && !from.Enabled {
		changes = append(changes, "disables authentication")
	}
	for _, name := range slices.Sorted(maps.Keys(from.Users)) {
		theirs := from.Users[name]
		ours, exists := a.Users[name]
		if !exists {
			changes = append(changes, fmt.Sprintf("adds the user %.60q", name))
		} else if !bytes.Equal(ours.Hash, theirs.Hash) {
			changes = append(changes, fmt.Sprintf("replaces the password of %.60q", name))
		}
		for _, role := range theirs.Roles {
			if !slices.Contains(ours.Roles, role) {
				changes = append(changes, fmt.Sprintf("grants the role %.60q to %.60q", role, name))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(from.Roles)) {
		for _, p := range from.Roles[name] {
			if !slices.ContainsFunc(a.Roles[name], p.equals) {
				changes = append(changes, fmt.Sprintf("grants %s to the role %.60q", p, name))
			}
		}
	}
	return changes
}

func (p Permission) equals(o Permission) bool { return p.Mode == o.Mode && p.sameRange(o) }

// String describes a permission for people.
func (p Permission) String() string {
	return fmt.Sprintf("%s access to %s", map[Mode]string{Read: "read", Write: "write", ReadWrite: "read and write"}[p.Mode], p.keys())
}

func (p Permission) keys() string {
	if len(p.End) == 0 {
		return fmt.Sprintf("the key %.60q", p.Key)
	}
	return fmt.Sprintf("the keys from %.60q to %.60q", p.Key, p.End)
}
