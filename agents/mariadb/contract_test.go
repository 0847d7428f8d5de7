package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// members are a cluster whose nodes have each an address of this machine.
type members struct {
	nodes  []Node
	mu     sync.Mutex
	values map[string]string
}

func cluster(count int) *members {
	m := &members{values: map[string]string{}}
	for i := range count {
		m.nodes = append(m.nodes, Node{Name: fmt.Sprintf("n%d", i+1), Address: fmt.Sprintf("127.0.0.%d", i+1), Online: true})
	}
	return m
}

func (m *members) Nodes() []Node { return m.nodes }

func (m *members) Attribute(node, name string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.values[node+"/"+name]
}

func (m *members) SetAttribute(_ context.Context, node, name, value string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values[node+"/"+name] = value
	return nil
}

// place is where a test's servers have their data.
type place struct {
	dir, config, first string
	owner              replicated.Owner
	agent              *Agent
	made               int
}

func newPlace(t *testing.T) *place {
	t.Helper()
	s, _ := read(nil)
	o, err := replicated.OwnerOf(s.user)
	switch {
	case os.Getuid() != 0:
		testenv.Missing(t, "servers run as their own user, which needs root")
	case err != nil || s.program("mariadbd") == "" || s.program("mariadb-install-db") == "":
		testenv.Missing(t, "needs MariaDB (package mariadb-server)")
	}
	dir, err := os.MkdirTemp("", "my") // t.TempDir is closed to others, and its path too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	p := &place{dir: dir, config: filepath.Join(dir, "my.cnf"), first: filepath.Join(dir, "first"), owner: o}
	tmp := filepath.Join(dir, "tmp") // servers that share /tmp disturb each other's temporary tables
	if err := errors.Join(os.Mkdir(tmp, 0o700), o.Own(tmp)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(p.config, []byte("[mariadbd]\ntmpdir = "+tmp+"\nbind-address = 127.0.0.1\ninnodb_buffer_pool_size = 8M\ninnodb_log_file_size = 4M\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := replicated.Empty(p.first, sign, o); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := o.Tell(t.Context(), s.program("mariadb-install-db"), "--defaults-file="+p.config, "--datadir="+p.first, "--auth-root-authentication-method=socket", "--auth-root-socket-user=root", "--skip-test-db"); err != nil {
		t.Fatal(err)
	}
	p.agent = New(Config{RunDir: filepath.Join(dir, "run"), Cluster: cluster(1)})
	return p
}

// request is one for a resource of its own, with data.
func (p *place) request(t *testing.T) agents.Request {
	t.Helper()
	p.made++
	name := fmt.Sprintf("db%d", p.made)
	home := filepath.Join(p.dir, name)
	if err := os.CopyFS(home, os.DirFS(p.first)); err != nil {
		t.Fatal(err)
	}
	if err := filepath.WalkDir(home, func(path string, _ os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return p.owner.Own(path)
	}); err != nil {
		t.Fatal(err)
	}
	return agents.Request{
		Resource: name, Agent: agents.Spec{Class: "holdfast", Type: "mariadb"}, Node: "n1", Timeout: time.Minute,
		Params: map[string]string{"data": home, "config": p.config, "socket": filepath.Join(p.dir, "run", name, "s"), "port": testenv.Port(t), "log": filepath.Join(p.dir, name+".log")},
	}
}

func TestContract(t *testing.T) {
	p := newPlace(t)
	a := p.agent
	contract.Test(t, contract.Subject{
		Agent: a,
		New:   p.request,
		Break: func(t *testing.T, req agents.Request) {
			s, _ := read(req.Params)
			s.name = req.Resource
			pid, err := a.look(s)
			if err != nil || pid == 0 {
				t.Fatalf("no server: %v", err)
			}
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			for pid != 0 {
				pid, _ = a.look(s)
			}
		},
		Spawn: func(t *testing.T, program string, start func(agents.Request)) {
			req, s := p.request(t), settings{}
			bin := filepath.Join(p.dir, req.Resource+".bin") // the server is a wrapper that has started a helper
			wrapper := "#!/bin/sh\ncase $* in *--server-id=*) " + program + " & esac\nexec " + s.program("mariadbd") + " \"$@\"\n"
			failed := errors.Join(os.Mkdir(bin, 0o755), os.WriteFile(filepath.Join(bin, "mariadbd"), []byte(wrapper), 0o755))
			for _, name := range []string{"mariadb", "mariadb-dump", "mariadb-install-db", "mariadb-upgrade"} {
				failed = errors.Join(failed, os.Symlink(s.program(name), filepath.Join(bin, name)))
			}
			if failed != nil {
				t.Fatal(failed)
			}
			req.Params["bin"] = bin
			start(req)
		},
		Successor: func(*testing.T) agents.Agent { return New(a.cfg) },
		Bad: []contract.Bad{
			{Names: "data", Params: map[string]string{"data": "mysql"}},
			{Names: "replication", Params: map[string]string{"replication": "synch"}},
			{Names: "port", Params: map[string]string{"port": "70000"}},
			{Names: "patience", Params: map[string]string{"patience": "soon"}},
		},
		Lacks: []contract.Bad{
			{Names: "nobody-here", Params: map[string]string{"user": "nobody-here"}},
			{Names: "/opt/none", Params: map[string]string{"bin": "/opt/none"}},
		},
		EventWithin: 10 * time.Second,
	})
}
