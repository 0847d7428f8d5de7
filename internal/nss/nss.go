// Package nss looks up users and groups, including those of a directory service such as LDAP or sssd.
//
// A static binary cannot load the modules of the name service switch, so os/user reads only /etc/passwd and
// /etc/group. This package reads those files first, and runs getent(1) for everything else. It caches the
// answers, so a resource whose user has been looked up before can start even while the directory service is
// down.
package nss

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Timeout limits one run of getent.
const Timeout = 5 * time.Second

// ErrNotFound reports that no source has the user or group.
var ErrNotFound = errors.New("does not exist on this node")

// Getent returns the entries of a database for the keys, without caching. If a key has no entry,
// it returns the other entries and [ErrNotFound].
func Getent(ctx context.Context, database string, keys ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	args := append([]string{database}, keys...)
	if slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(key, "-") }) {
		args = slices.Insert(args, 0, "--")
	}
	cmd := exec.CommandContext(ctx, "getent", args...)
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	switch {
	case cmd.ProcessState.ExitCode() == 2:
		err = ErrNotFound
	case err != nil && ctx.Err() != nil:
		err = errTimeout
	case err != nil:
		err = fmt.Errorf("could not be looked up with getent: %w", err)
	}
	return string(out), err
}

var errTimeout = errors.New("could not be looked up: the directory service did not answer in time")

// User finds a user by name or by number.
func User(key string) (*user.User, error) {
	if u, err := user.Lookup(key); err == nil {
		return u, nil
	}
	if u, err := user.LookupId(key); err == nil {
		return u, nil
	}
	f, err := fields("passwd", key, 7, 2)
	if err != nil {
		return nil, fmt.Errorf("user %q %w", key, err)
	}
	return &user.User{Username: f[0], Uid: f[2], Gid: f[3], Name: f[4], HomeDir: f[5]}, nil
}

// Group finds a group by name or by number.
func Group(key string) (*user.Group, error) {
	if g, err := user.LookupGroup(key); err == nil {
		return g, nil
	}
	if g, err := user.LookupGroupId(key); err == nil {
		return g, nil
	}
	f, err := fields("group", key, 4, 1)
	if err != nil {
		return nil, fmt.Errorf("group %q %w", key, err)
	}
	return &user.Group{Name: f[0], Gid: f[2]}, nil
}

// fields returns an entry that has count fields, and ids numbers after the name and the password.
func fields(database, key string, count, ids int) ([]string, error) {
	line, err := answers.get(query{database, key}, Timeout)
	if err != nil {
		return nil, err
	}
	f := strings.Split(strings.TrimSpace(line), ":")
	if len(f) != count || len(numbers(f[2:2+ids])) != ids {
		return nil, errors.New("has a malformed entry in the directory service")
	}
	// getent truncates numbers to 32 bits, and would return root for 4294967296.
	if strings.Trim(strings.TrimSpace(key), "+-0123456789") == "" && key != f[0] && key != f[2] {
		return nil, ErrNotFound
	}
	return f, nil
}

// GroupIDs returns the groups of a user. If the directory has never answered, these are only the local groups.
func GroupIDs(u *user.User) []uint32 {
	wait := Timeout
	if _, err := user.Lookup(u.Username); err == nil {
		wait = localWait
	}
	local, _ := u.GroupIds() // without /etc/group, the directory may still have groups
	line, _ := answers.get(query{"initgroups", u.Username}, wait)
	ids := numbers(slices.Concat([]string{u.Gid}, local, strings.Fields(strings.TrimPrefix(line, u.Username))))
	slices.Sort(ids)
	return slices.Compact(ids)
}

// numbers returns the words that are valid IDs.
func numbers(words []string) (ids []uint32) {
	for _, word := range words {
		if id, err := strconv.ParseUint(word, 10, 32); err == nil {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}
