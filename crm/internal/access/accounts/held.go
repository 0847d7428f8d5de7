package accounts

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"
)

// heldFor is how long an account's groups are remembered while /etc/group stays as it is. It bounds
// how many programs a caller can have the daemon start.
const heldFor = time.Second

// login is what an account would get at a login, by the last lookup that had an answer.
type login struct {
	mu       sync.Mutex // held during a lookup
	groups   []string
	answered bool
	until    time.Time
	file     time.Time // when /etc/group was changed
}

// Held are the groups of a process that its account still has. A process keeps those of its login,
// also when the account has lost them or is gone. While the lookup fails, the last answer counts,
// and without one the process's own groups.
func (n *Names) Held(user string, gids []uint32) []string {
	groups, l := n.Groups(gids), n.loginOf(user)
	l.mu.Lock()
	defer l.mu.Unlock()
	var file time.Time
	if info, err := os.Stat("/etc/group"); err == nil {
		file = info.ModTime()
	}
	if time.Now().After(l.until) || !file.Equal(l.file) {
		now, err := n.GroupsOf(context.Background(), user)
		l.file, l.until = file, time.Now().Add(rememberFor) // a directory service that hangs must not delay each request
		if err == nil || errors.Is(err, ErrNoUser) {
			l.groups, l.answered, l.until = now, true, time.Now().Add(heldFor)
		}
	}
	return slices.DeleteFunc(groups, func(g string) bool { return l.answered && !slices.Contains(l.groups, g) })
}

func (n *Names) loginOf(user string) *login {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.logins == nil || len(n.logins) >= mostNames {
		n.logins = map[string]*login{}
	}
	if n.logins[user] == nil {
		n.logins[user] = &login{}
	}
	return n.logins[user]
}
