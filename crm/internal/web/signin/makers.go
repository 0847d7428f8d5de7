package signin

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// A local user's session carries the account's name and groups, and other nodes need not know that
// account. So the node that made the session watches the account, and signs its owner out.

const (
	accountsEvery = 20 * time.Second
	// missesToEnd is how many lookups in a row must lack the account or a group. A directory service
	// that is still starting answers as if there were no such user.
	missesToEnd = 2
)

// maker is a local account with the groups that it has put into sessions.
type maker struct {
	Who     string   `json:"who"` // whose sessions they are
	User    string   `json:"user"`
	Groups  []string `json:"groups,omitempty"`
	Expires int64    `json:"expires"` // of the last of them, in Unix seconds

	misses int
}

func (m maker) same(other maker) bool {
	return m.Who == other.Who && m.User == other.User && slices.Equal(m.Groups, other.Groups)
}

// makerOf reports false for a token that rests on no account: root's, or a certificate's.
func makerOf(c claims) (maker, bool) {
	return maker{Who: c.Who, User: c.User, Groups: c.Groups, Expires: c.Expires}, c.User != "" && !slices.Contains(c.Roles, string(api.RoleAll))
}

// makers are those whose sessions this node has made. They outlast a restart in a file.
type makers struct {
	file     string
	groupsOf func(context.Context, string) ([]string, error)
	log      hclog.Logger

	saving sync.Mutex
	mu     sync.Mutex
	all    []maker
}

func openMakers(file string, log hclog.Logger) *makers {
	m := &makers{file: file, groupsOf: new(accounts.Names).GroupsOf, log: log}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &m.all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Error("earlier sessions of local users will not be revoked when their accounts are removed: run 'crm access sign-out --all'", "error", err)
	}
	return m
}

// lacks says what an account has lost of what a maker had, or "".
func (m *makers) lacks(ctx context.Context, x maker) (string, error) {
	groups, err := m.groupsOf(ctx, x.User)
	if errors.Is(err, accounts.ErrNoUser) {
		return "there is no account " + x.User, nil
	} else if err != nil {
		return "", err
	}
	for _, g := range x.Groups {
		if !slices.Contains(groups, g) {
			return "the account " + x.User + " is not in the group " + g, nil
		}
	}
	return "", nil
}

// add refuses a login that has kept what its account has lost.
func (m *makers) add(x maker) error {
	if lost, _ := m.lacks(context.Background(), x); lost != "" { // after an error the next round looks again
		return &api.Error{Kind: api.Privilege, Message: lost + " on this node: log in again, or ask an administrator for a certificate"}
	}
	m.mu.Lock()
	if at := slices.IndexFunc(m.all, x.same); at >= 0 {
		m.all[at].Expires, m.all[at].misses = max(m.all[at].Expires, x.Expires), 0
	} else {
		m.all = append(m.all, x)
	}
	m.mu.Unlock()
	m.save()
	return nil
}

// count notes the result of a lookup, and reports whether the maker's sessions must end.
func (m *makers) count(x maker, missed bool) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := slices.IndexFunc(m.all, x.same)
	if m.all[at].misses++; !missed {
		m.all[at].misses = 0
	}
	return m.all[at].misses >= missesToEnd
}

// lapsed says whether a token's sign-out is due, and is not in the log yet.
func (m *makers) lapsed(c claims) bool {
	x, _ := makerOf(c)
	return slices.ContainsFunc(m.list(), func(y maker) bool { return y.misses >= missesToEnd && y.same(x) })
}

func (m *makers) list() []maker {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.all)
}

func (m *makers) forget(which func(maker) bool) {
	m.mu.Lock()
	before := len(m.all)
	m.all = slices.DeleteFunc(m.all, which)
	changed := len(m.all) < before
	m.mu.Unlock()
	if changed {
		m.save()
	}
}

// save only warns, because people must be able to look at a node whose disk is full.
func (m *makers) save() {
	m.saving.Lock()
	defer m.saving.Unlock()
	text, err := json.Marshal(m.list())
	if err == nil {
		err = durable.WriteFile(m.file, text, 0o600)
	}
	if err != nil {
		m.log.Warn("after a restart, sessions of local users may not be revoked when their accounts are removed", "error", err)
	}
}

// checkAccounts signs out those who have lost the account, or a group, on which a session rests.
func (s *Server) checkAccounts(ctx context.Context) {
	s.makers.forget(func(x maker) bool { return x.Expires < time.Now().Unix() })
	for _, x := range s.makers.list() {
		lost, err := s.makers.lacks(ctx, x)
		if err != nil {
			s.cfg.Log.Warn("cannot look up the local account of a signed-in user", "error", err)
			continue
		}
		if s.makers.count(x, lost != "") && s.publish(ctx, s.cfg.Cluster.Cluster().Self+" ("+lost+")", state.EndSessions{Who: x.Who}) {
			s.cfg.Log.Info("signed out", "who", x.Who, "why", lost)
			s.makers.forget(func(y maker) bool { return y.same(x) && y.misses >= missesToEnd }) // unless it has made a session since
		}
	}
}
