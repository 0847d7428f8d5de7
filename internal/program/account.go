package program

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"
)

// Account looks a user up, "USER" or "USER:GROUP"; "" is ourselves.
func Account(text string) (*user.User, *syscall.Credential, error) {
	me, err := user.Current()
	if text == "" || err != nil {
		return me, nil, err
	}
	name, group, hasGroup := strings.Cut(text, ":")
	who, err := user.Lookup(name)
	if err != nil {
		return nil, nil, fmt.Errorf("user %q does not exist on this node", name)
	}
	if who.Uid == me.Uid && !hasGroup {
		return who, nil, nil
	}
	if os.Geteuid() != 0 {
		return nil, nil, fmt.Errorf("only root can run a command as %s: %w", text, os.ErrPermission)
	}
	gid := who.Gid
	if hasGroup {
		g, err := user.LookupGroup(group)
		if err != nil {
			return nil, nil, fmt.Errorf("group %q does not exist on this node", group)
		}
		gid = g.Gid
	}
	more, err := who.GroupIds()
	if err != nil {
		return nil, nil, fmt.Errorf("list the groups of user %q: %w", name, err)
	}
	numbers := make([]uint32, 0, len(more)+2)
	for _, id := range append([]string{who.Uid, gid}, more...) {
		n, err := strconv.ParseUint(id, 10, 32)
		if err != nil {
			return nil, nil, fmt.Errorf("user %q: id %q is no number", name, id)
		}
		numbers = append(numbers, uint32(n))
	}
	return who, &syscall.Credential{Uid: numbers[0], Gid: numbers[1], Groups: numbers[2:]}, nil
}
