package accounts

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/nss"
)

// ErrNoUser says that the machine has no account of a name.
var ErrNoUser = errors.New("there is no such account")

// GroupsOf are the groups that a user would have at a login now. Any error but [ErrNoUser] says
// nothing about the account.
func (n *Names) GroupsOf(ctx context.Context, user string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, nss.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "id", "-G", "--", user) // numbers, since names may have spaces
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 && len(out) == 0 {
		return nil, ErrNoUser
	} else if err != nil {
		return nil, fmt.Errorf("cannot look up the groups of %s: %w", user, err)
	}
	var gids []uint32
	for word := range strings.FieldsSeq(string(out)) {
		if gid, err := strconv.ParseUint(word, 10, 32); err == nil {
			gids = append(gids, uint32(gid))
		}
	}
	return n.Groups(gids), nil
}

// Missing says whether the database, passwd or group, certainly has no entry of a name.
func Missing(ctx context.Context, database, name string) bool {
	_, err := nss.Getent(ctx, database, name)
	return errors.Is(err, nss.ErrNotFound)
}
