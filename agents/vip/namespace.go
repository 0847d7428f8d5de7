package vip

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

// namespaceDir is where ip-netns(8) keeps the names of network namespaces.
const namespaceDir = "/run/netns"

// namespace is a named network namespace. It has an agent of its own, because netlink and
// packet sockets belong to the namespace in which they were opened.
//
// An open file keeps a namespace alive after its name is deleted. So it is open only while an
// operation uses it or an address is held in it: a stop then still finds that address.
type namespace struct {
	name  string
	file  *os.File
	info  fs.FileInfo
	agent *Agent
	users int // guarded by the lock of namespaces
}

// namespaces are those that are open.
type namespaces struct {
	mu   sync.Mutex
	open []*namespace
}

// use opens the namespace that has the name now. The caller must call release.
func (s *namespaces) use(parent *Agent, name string) (*namespace, error) {
	file, err := os.Open(filepath.Join(namespaceDir, name))
	if err != nil {
		return nil, err
	}
	var kind unix.Statfs_t
	info, err := file.Stat()
	if err == nil {
		err = unix.Fstatfs(int(file.Fd()), &kind)
	}
	if err == nil && kind.Type != unix.NSFS_MAGIC { // the file is left, the namespace is not
		err = fs.ErrNotExist
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.open {
		if n.name == name && os.SameFile(n.info, info) {
			n.users++
			return n, file.Close()
		}
	}
	n := &namespace{name: name, file: file, info: info, agent: New(parent.log.With("namespace", name)), users: 1}
	n.agent.home, n.agent.clients.changed = file, parent.clients.changed
	if own, err := os.Stat("/proc/self/ns/net"); err == nil && os.SameFile(own, info) {
		n.agent.others = parent.others
	}
	s.open = append(s.open, n)
	return n, nil
}

// useOpen takes the open namespaces that match. The caller must release each.
func (s *namespaces) useOpen(match func(*namespace) bool) (found []*namespace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.open {
		if match(n) {
			n.users++
			found = append(found, n)
		}
	}
	return found
}

func (s *namespaces) release(list ...*namespace) {
	for _, n := range list {
		s.mu.Lock()
		n.users--
		idle := n.users == 0 && (n.agent.life.Err() != nil || !slices.ContainsFunc(n.agent.allClaims(), func(c *claim) bool { return c.ours.Load() }))
		if idle {
			s.open = slices.DeleteFunc(s.open, func(o *namespace) bool { return o == n })
		}
		s.mu.Unlock()
		if idle {
			n.agent.Close()
			n.file.Close()
		}
	}
}

func everyNamespace(*namespace) bool { return true }

// perform runs an operation in the namespace of the address.
func (a *Agent) perform(ctx context.Context, action agents.Action, op operation, cfg config) agents.Result {
	if cfg.namespace == "" {
		return op(a, ctx, a.claim(cfg.ip), cfg)
	}
	now, err := a.namespaces.use(a, cfg.namespace)
	if err == nil {
		defer a.namespaces.release(now)
	}
	former := a.namespaces.useOpen(func(n *namespace) bool {
		return n != now && n.name == cfg.namespace && n.agent.claim(cfg.ip).ours.Load()
	})
	defer a.namespaces.release(former...)
	for _, n := range former {
		switch action {
		case agents.Monitor:
			return outcome.Of(agents.ErrGeneric, "the network namespace %s that holds %s was deleted", cfg.namespace, cfg.ip)
		case agents.Start, agents.Stop:
			if r := n.perform(ctx, (*Agent).stop, cfg); r.Code != agents.OK {
				return r
			}
		}
	}
	if err != nil {
		return withoutNamespace(action, cfg, err)
	}
	return now.perform(ctx, op, cfg)
}

func (n *namespace) perform(ctx context.Context, op operation, cfg config) (r agents.Result) {
	if err := n.agent.inside(func() { r = op(n.agent, ctx, n.agent.claim(cfg.ip), cfg) }); err != nil {
		return outcome.Of(agents.ErrGeneric, "%s: %v", n.name, err)
	}
	return r
}

// awaitDeletion returns when the name leads to this namespace no longer, or ctx ends.
func (n *namespace) awaitDeletion(ctx context.Context) {
	for {
		if sleep.For(ctx, unseen) != nil {
			return
		}
		if now, err := os.Stat(filepath.Join(namespaceDir, n.name)); err != nil || !os.SameFile(now, n.info) {
			return
		}
	}
}

// withoutNamespace is the result of an operation whose namespace could not be opened.
func withoutNamespace(action agents.Action, cfg config, err error) agents.Result {
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		return outcome.Of(agents.ErrGeneric, "cannot open the network namespace %s: %v", cfg.namespace, err)
	case action == agents.Stop:
		return outcome.OK()
	case action == agents.Monitor:
		return outcome.Of(agents.NotRunning, "")
	}
	return lacking(outcome.Of(agents.ErrInstalled, "parameter namespace: there is no network namespace %s on this node; see ip netns list", cfg.namespace))
}

// inside runs work in the agent's namespace. The error says that it could not be entered.
func (a *Agent) inside(work func()) error {
	if a.home == nil {
		work()
		return nil
	}
	done := make(chan error, 1)
	thread.Go(func() {
		if err := unix.Setns(int(a.home.Fd()), unix.CLONE_NEWNET); err != nil {
			done <- fmt.Errorf("cannot enter the network namespace: %w", err)
			return
		}
		work()
		done <- nil
	})
	return <-done
}

// tryInside is inside for work that can fail.
func (a *Agent) tryInside(work func() error) (failed error) {
	if err := a.inside(func() { failed = work() }); err != nil {
		return err
	}
	return failed
}
