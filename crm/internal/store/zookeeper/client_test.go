package zookeeper_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"log"
	"net"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zookeeper"
)

func must[T any](v T, err error) T { return storetest.Must(v, err) }

var (
	check     = storetest.Check
	unlimited = settings.Coordination{Limits: settings.Limits{WritesPerSecond: 1_000_000, BytesPerSecond: 1 << 30}}
	anybody   = []zkwire.ACL{{Perms: zkwire.MayAll, ID: zkwire.ID{Scheme: "world", Name: "anyone"}}}
)

func newCluster(t testing.TB, size int, c settings.Coordination) []*storetest.Node {
	return storetest.Cluster(t, size, c, func(ctx context.Context, store *replica.Service, l net.Listener) {
		zookeeper.NewServer(store, store.Log.View().SelfName, 1, hclog.NewNullLogger()).Serve(ctx, l, zookeeper.Port{})
	})
}

// alone is the address of a server whose log commits at once, so that a slow disk closes no connection.
func alone(t testing.TB, c settings.Coordination) (string, *replica.Service) {
	store, l := storetest.AloneWith(t, c), must(net.Listen("tcp", "127.0.0.1:0"))
	done := make(chan struct{})
	go func() {
		defer close(done)
		server := zookeeper.NewServer(store, "n1", 1, hclog.NewNullLogger())
		server.Secret = readSecret
		server.Serve(t.Context(), l, zookeeper.Port{})
	}()
	t.Cleanup(func() { <-done })
	return l.Addr().String(), store
}

// library is a real client.
func library(t testing.TB, timeout time.Duration, addresses ...string) *zk.Conn {
	conn, _, err := zk.Connect(addresses, timeout, zk.WithLogger(log.New(io.Discard, "", 0)))
	check(err)
	t.Cleanup(conn.Close)
	return conn
}

// raw is a client that sends whatever it is told to.
type raw struct {
	net.Conn
	in    *bufio.Reader
	hello zkwire.Handshake
	xid   int32
	seen  int64
}

// dial begins a session, or takes up that of an earlier handshake.
func dial(address string, earlier zkwire.Handshake) *raw {
	c := &raw{Conn: must(net.Dial("tcp", address)), hello: zkwire.Handshake{Answer: true}}
	c.in = bufio.NewReader(c)
	must(c.Write(zkwire.AppendFrame(nil, &zkwire.Handshake{Timeout: 40_000, Session: earlier.Session, Password: append([]byte{}, earlier.Password...)})))
	check(zkwire.Decode(must(c.frame()), &c.hello))
	return c
}

func (c *raw) frame() ([]byte, error) {
	var length uint32
	if err := binary.Read(c.in, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(c.in, frame)
	return frame, err
}

// send writes requests in one piece.
func (c *raw) send(requests ...zkwire.Request) {
	var frames []byte
	for _, r := range requests {
		c.xid++
		r.Xid = c.xid
		frames = zkwire.AppendFrame(frames, &r)
	}
	must(c.Write(frames))
}

// receive returns the replies to some requests, and the events before them.
func (c *raw) receive(requests ...zkwire.Request) (all []zkwire.Reply) {
	for len(requests) > 0 {
		reply := zkwire.Reply{Type: requests[0].Type}
		if check(zkwire.Decode(must(c.frame()), &reply)); reply.Xid != zkwire.EventXid {
			requests, c.seen = requests[1:], max(c.seen, reply.Zxid)
		}
		all = append(all, reply)
	}
	return all
}

func (c *raw) ask(requests ...zkwire.Request) []zkwire.Reply {
	c.send(requests...)
	return c.receive(requests...)
}

// closed reads to the end.
func (c *raw) closed() (frames int) {
	for _, err := c.frame(); err == nil; _, err = c.frame() {
		frames++
	}
	return frames
}
