package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const members = 3

// cluster is the members of one system.
type cluster struct {
	name, program, dir string
	addresses          []string // three for each member
	servers            []*exec.Cmd
	clients            []*clientv3.Client
	sessions           []*zk.Conn
}

func newCluster(ctx context.Context, program, parent string) (c *cluster, err error) {
	c = &cluster{program: program}
	for range 3 * members {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		c.addresses = append(c.addresses, l.Addr().String())
	}
	c.dir, err = os.MkdirTemp(parent, "store")
	return c, err
}

// close kills the members, since their data is thrown away.
func (c *cluster) close() {
	for _, client := range c.clients {
		_ = client.Close()
	}
	for _, s := range c.sessions {
		s.Close()
	}
	for _, s := range c.servers {
		_ = errors.Join(s.Process.Kill(), s.Wait())
	}
	_ = os.RemoveAll(c.dir)
}

func (c *cluster) serve(program string, args ...string) error {
	s := exec.Command(program, args...)
	if err := s.Start(); err != nil {
		return err
	}
	c.servers = append(c.servers, s)
	return nil
}

// until repeats something for up to a minute, while the members start.
func until(ctx context.Context, try func() error) error {
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if err := try(); err == nil || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}

// startHoldfast opens the store before the others join, so that the first member, which leads, has the addresses.
func (c *cluster) startHoldfast(ctx context.Context) error {
	c.name = "Holdfast"
	file, socket := filepath.Join(c.dir, "store.hcl"), "--socket="+filepath.Join(c.dir, "r0", "crm.sock")
	text := fmt.Sprintf("options { fencing-enabled = false }\ncoordination {\nlisten = [%q]\nzookeeper { local = %q }\nwrites-per-second = 1000000\nbytes-per-second = \"1GiB\"\n}\n", c.addresses[members], c.addresses[members+1])
	var out []byte
	err := os.WriteFile(file, []byte(text), 0o600)
	crm := func(args ...string) error { // does nothing after an error
		if err != nil {
			return err
		}
		var failed error
		if out, failed = exec.CommandContext(ctx, c.program, args...).Output(); failed != nil {
			return fmt.Errorf("crm %s: %w", strings.Join(args[:2], " "), failed)
		}
		return nil
	}
	for i := range members {
		name, run := fmt.Sprint("n", i), filepath.Join(c.dir, fmt.Sprint("r", i))
		state, how := "--state-dir="+filepath.Join(c.dir, name), []string{"cluster", "init", "bench"}
		if i > 0 {
			err = crm("cluster", "token", socket)
			how = []string{"cluster", "join", strings.TrimSpace(string(out))}
		}
		if err = crm(append(how, state, "--name="+name, "--address="+c.addresses[i])...); err != nil {
			return err
		}
		if err = c.serve(c.program, "agent", state, "--run-dir="+run, "--socket="+filepath.Join(run, "crm.sock")); err == nil && i == 0 {
			err = until(ctx, func() error { return crm("apply", file, "-y", socket) })
		}
	}
	if err != nil {
		return err
	}
	asker, err := clientv3.New(clientv3.Config{Endpoints: c.addresses[members:][:1], Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer asker.Close()
	return until(ctx, func() error {
		list, err := asker.MemberList(ctx)
		if err == nil && (len(list.Members) < members || slices.ContainsFunc(list.Members, (*pb.Member).GetIsLearner)) {
			return errors.New("not all members vote")
		}
		return err
	})
}
