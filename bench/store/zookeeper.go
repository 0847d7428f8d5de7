package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/go-zookeeper/zk"
)

var zooKeeper = protocol{(*cluster).startZooKeeper, 1, (*cluster).connectZooKeeper, []measure{
	{"64 writers, per second", 0, false, perSecond(setData)}, // first, since it warms a JVM up best
	{"one writer, median in ms", 2, false, oneWriter(setData)},
	{"64 readers, per second", 0, false, perSecond(func(_ context.Context, c *cluster, client int, _ int64) error {
		_, _, err := c.sessions[client].Get(ownZnode(client))
		return err
	})},
}, []measure{
	{"a member with 100,000 znodes of 100 bytes, resident MiB", 0, true, memory(100_000, func(_ context.Context, c *cluster, client int, n int64) error {
		_, err := c.sessions[client].Create(fmt.Sprint(ownZnode(client), "/", n), []byte(value[:100]), 0, zk.WorldACL(zk.PermAll))
		return err
	})},
}}

func ownZnode(client int) string { return fmt.Sprint("/client", client) }

func setData(_ context.Context, c *cluster, client int, _ int64) error {
	_, err := c.sessions[client].Set(ownZnode(client), []byte(value), -1)
	return err
}

// connectZooKeeper gives each client a session and a znode of its own.
func (c *cluster) connectZooKeeper(address string) error {
	for i := range clients {
		session, _, err := zk.Connect([]string{address}, 40*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
		if err != nil {
			return err
		}
		c.sessions = append(c.sessions, session)
		if _, err := session.Create(ownZnode(i), []byte(value), 0, zk.WorldACL(zk.PermAll)); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	return nil
}

func (c *cluster) startZooKeeper(ctx context.Context) (leader string, err error) {
	ensemble := "initLimit=10\nsyncLimit=5\nmaxClientCnxns=0\nadmin.enableServer=false\n"
	for i := range members {
		_, election, _ := net.SplitHostPort(c.addresses[2*members+i])
		ensemble += fmt.Sprintf("server.%d=%s:%s;%s\n", i+1, c.addresses[i], election, c.addresses[members+i])
	}
	for i := range members {
		dir := filepath.Join(c.dir, fmt.Sprint("n", i))
		err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(dir+"/myid", fmt.Append(nil, i+1), 0o600), os.WriteFile(dir+"/zoo.cfg", []byte(ensemble+"dataDir="+dir), 0o600))
		if err == nil {
			err = c.serve("java", "-cp", c.program, "org.apache.zookeeper.server.quorum.QuorumPeerMain", dir+"/zoo.cfg")
		}
		if err != nil {
			return "", err
		}
	}
	err = until(ctx, func() error {
		for _, address := range c.clientAddresses() {
			switch m := serving.FindStringSubmatch(srvr(address)); {
			case m == nil:
				return errors.New("not all members serve")
			case m[2] == "leader":
				c.name, leader = "ZooKeeper "+m[1], address
			}
		}
		return nil
	})
	return leader, err
}

var serving = regexp.MustCompile(`(?s)version: ([\d.]+).*Mode: (\w+)`)

// srvr is empty while a member does not answer.
func srvr(address string) string {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	_, _ = io.WriteString(conn, "srvr")
	answer, _ := io.ReadAll(conn)
	return string(answer)
}
