package main

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const members = 3

// cluster is the members of one system.
type cluster struct {
	name, program, dir string
	addresses          []string // three for each member
	servers            []*exec.Cmd
	clients            []*clientv3.Client
	sessions           []*zk.Conn
	follower           *cluster // has only clients and sessions
}

func newCluster(ctx context.Context, program, parent string) (c *cluster, err error) {
	c = &cluster{program: program, follower: &cluster{}}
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

func (c *cluster) clientAddresses() []string { return c.addresses[members:][:members] }

// close kills the members, since their data is thrown away.
func (c *cluster) close() {
	for _, client := range slices.Concat(c.clients, c.follower.clients) {
		_ = client.Close()
	}
	for _, s := range slices.Concat(c.sessions, c.follower.sessions) {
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
