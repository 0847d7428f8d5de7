package accounts

import (
	"context"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nss"
)

// The bounds of lookups. That a number has no name is remembered too, so that a caller cannot
// have the daemon start one program after the other.
const (
	rememberFor = time.Minute
	mostNames   = 8192 // remembered
	mostGroups  = 1024 // of one caller
)

// Names finds the names of users and groups. The zero value is ready.
type Names struct {
	asking sync.Mutex // one getent at a time

	mu     sync.Mutex
	known  map[account]found
	logins map[string]*login // by user
}

type account struct {
	database string // passwd or group
	id       uint32
}

type found struct {
	name string // "": it has none
	at   time.Time
}

// User is the name of a user, or "uid1234".
func (n *Names) User(uid uint32) string {
	if uid != 0 {
		n.learn("passwd", []uint32{uid})
	}
	return n.Known(uid)
}

// Known is [Names.User] by what is remembered: it never waits.
func (n *Names) Known(uid uint32) string {
	if uid == 0 {
		return "root"
	}
	if name := n.get(account{"passwd", uid}).name; name != "" {
		return name
	}
	return "uid" + strconv.FormatUint(uint64(uid), 10)
}

// Groups are the names of those groups that have one.
func (n *Names) Groups(gids []uint32) []string {
	gids = gids[:min(len(gids), mostGroups)]
	n.learn("group", gids)
	var names []string
	for _, gid := range gids {
		if name := n.get(account{"group", gid}).name; name != "" {
			names = append(names, name)
		}
	}
	return names
}

func (n *Names) get(a account) found {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.known[a]
}

func (n *Names) put(a account, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.known == nil || len(n.known) >= mostNames {
		n.known = map[account]found{}
	}
	n.known[a] = found{name, time.Now()}
}

// learn looks up the numbers that are not remembered. Local accounts do not wait for a
// directory service that hangs.
func (n *Names) learn(database string, ids []uint32) {
	if ids = n.stale(database, ids); len(ids) == 0 {
		return
	}
	text, _ := os.ReadFile("/etc/" + database) // without the file, getent may still know
	local := parse(string(text))
	for _, id := range ids {
		if name := local[id]; name != "" {
			n.put(account{database, id}, name)
		}
	}
	if len(n.stale(database, ids)) == 0 {
		return
	}
	n.asking.Lock()
	defer n.asking.Unlock()
	if ids = n.stale(database, ids); len(ids) > 0 {
		names := getent(database, ids)
		for _, id := range ids {
			n.put(account{database, id}, names[id])
		}
	}
}

func (n *Names) stale(database string, ids []uint32) []uint32 {
	return lists.Filter(ids, func(id uint32) bool { return time.Since(n.get(account{database, id}).at) > rememberFor })
}

// getent prints the entries that it finds, and fails if one is missing: so its output counts,
// and its exit code does not.
func getent(database string, ids []uint32) map[uint32]string {
	keys := lists.Map(ids, func(id uint32) string { return strconv.FormatUint(uint64(id), 10) })
	out, _ := nss.Getent(context.Background(), database, keys...)
	return parse(out)
}

// parse reads lines such as "name:x:1234:…". The first name of a number counts, as in libc.
func parse(text string) map[uint32]string {
	names := map[uint32]string{}
	for line := range strings.Lines(text) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 4)
		if len(fields) < 4 || strings.IndexAny(fields[0], "#+-") == 0 {
			continue
		}
		if id, err := strconv.ParseUint(fields[2], 10, 32); err == nil && names[uint32(id)] == "" {
			names[uint32(id)] = fields[0]
		}
	}
	return names
}
