package program

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/internal/nss"
)

// Account looks a user up, "USER" or "USER:GROUP"; "" is ourselves.
func Account(text string) (*user.User, *syscall.Credential, error) {
	me, err := user.Current()
	if text == "" || err != nil {
		return me, nil, err
	}
	name, group, hasGroup := strings.Cut(text, ":")
	who, err := nss.User(name)
	if err != nil {
		return nil, nil, err
	}
	if who.Uid == me.Uid && !hasGroup {
		return who, nil, nil
	}
	if os.Geteuid() != 0 {
		return nil, nil, fmt.Errorf("only root can run a command as %s: %w", text, os.ErrPermission)
	}
	gid := who.Gid
	if hasGroup {
		g, err := nss.Group(group)
		if err != nil {
			return nil, nil, err
		}
		gid = g.Gid
	}
	var numbers []uint32
	for _, id := range []string{who.Uid, gid} {
		n, err := strconv.ParseUint(id, 10, 32)
		if err != nil {
			return nil, nil, fmt.Errorf("user %q: id %q is not a number", name, id)
		}
		numbers = append(numbers, uint32(n))
	}
	return who, &syscall.Credential{Uid: numbers[0], Gid: numbers[1], Groups: nss.GroupIDs(who)}, nil
}
