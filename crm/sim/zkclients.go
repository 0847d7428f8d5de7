package sim

import (
	"encoding/binary"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/internal/times"
)

const (
	registerPath   = "/register"
	sessionTimeout = 4 * time.Second
	// silenceLimit is after how long a client gives its connection up.
	silenceLimit = 2 * sessionTimeout / 3
)

var anybody = []zkwire.ACL{{Perms: zkwire.MayAll, ID: zkwire.ID{Scheme: "world", Name: "anyone"}}}

// zkClient behaves as ZooKeeper's libraries do: it pings, moves on when a node is silent, and sets its watch again.
type zkClient struct {
	*process
	hello   zkwire.Handshake
	link    *link
	seen    int64 // the highest zxid
	watched bool
	version int32 // of the register, when the watch was set
}

// link is one connection. Bytes keep their order in both directions.
type link struct {
	client  *zkClient
	d       *daemon
	conn    *zkserve.Conn
	address netip.AddrPort

	up          [][]byte  // frames on their way to the node
	down        []byte    // and what has reached the client's machine
	begun, last time.Time // last: when bytes came there last
	connected   bool
	broken      bool // the node has closed it
	pending     []pendingCall
	writes      []int32 // the xids that are not in the log yet
}

type pendingCall struct {
	zkwire.Header
	then func(*zkwire.Reply)
}

func useZooKeeper(p *process) {
	c := &zkClient{process: p, hello: zkwire.Handshake{Timeout: int32(sessionTimeout.Milliseconds())}}
	c.connect()
	p.every(sessionTimeout/6, func() {
		if l := c.link; l.broken || !p.w.now.Before(times.Later(l.begun, l.last).Add(silenceLimit)) {
			c.connect()
		}
		for n := p.w.rng.IntN(4); c.link.connected && n >= 0; n-- {
			c.work()
		}
	})
}

func (c *zkClient) connect() {
	w, old := c.w, c.link
	if old != nil && old.conn != nil {
		old.d.after(w.hop(), func() { old.d.zk.HangUp(old.conn) })
	}
	l := &link{client: c, d: c.node().daemon, begun: w.now, address: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(w.apps.newNumber()))}
	if c.link, l.broken = l, l.d == nil; l.broken {
		return
	}
	peer := zkserve.Peer{Address: l.address, Local: c.h != nil, Wake: func(*zkserve.Conn) {}}
	for i := 0; i < len(peer.Random); i += 8 {
		binary.BigEndian.PutUint64(peer.Random[i:], w.rng.Uint64())
	}
	w.apps.links[l.address.String()] = l
	l.conn, l.d.links = l.d.zk.Accept(l.d.clock(), peer), append(l.d.links, l)
	l.send(&c.hello)
}

func (l *link) send(m zkwire.Message) {
	l.up = append(l.up, zkwire.Append(nil, m))
	l.d.after(l.client.w.hop(), func() {
		for ; len(l.up) > 0; l.up = l.up[1:] {
			l.d.zk.Receive(l.d.clock(), l.conn, l.up[0])
		}
		l.d.serveLinks()
	})
}

// flush writes what the node has for the client, and reports whether the connection goes on.
func (l *link) flush() bool {
	c := l.client
	out := l.d.zk.Output(l.d.clock(), l.conn)
	if out != nil {
		l.d.zk.Flushed(l.d.clock(), l.conn)
		l.down, l.last = append(l.down, out...), c.w.now
		c.after(c.w.hop(), func() { c.receive(l) })
		c.w.checkAnswered(l)
	}
	l.broken = l.conn.Closed()
	return !l.broken
}

func (c *zkClient) receive(l *link) {
	for len(l.down) > 0 && c.link == l && c.w.violation == nil {
		frame := l.down[4:][:binary.BigEndian.Uint32(l.down)]
		if l.down = l.down[4+len(frame):]; l.connected {
			c.takeReply(l, frame)
			continue
		}
		answer := zkwire.Handshake{Answer: true}
		if zkwire.Decode(frame, &answer) != nil || answer.Timeout == 0 {
			c.killed = true // its session has expired
			return
		}
		if l.connected, c.hello.Session, c.hello.Password = true, answer.Session, answer.Password; c.watched {
			c.ask(zkwire.Request{Type: zkwire.SetWatches, Watches: &zkwire.Watches{Seen: c.seen, Data: []string{registerPath}}}, nil)
		}
		c.ask(zkwire.Request{Type: zkwire.Create, Path: registerPath, ACL: anybody}, nil)
	}
}

// takeReply checks the client's side of I24 to I26.
func (c *zkClient) takeReply(l *link, frame []byte) {
	var reply zkwire.Reply
	var call pendingCall
	if len(l.pending) > 0 {
		call = l.pending[0]
	}
	reply.Type = call.Type
	switch err := zkwire.Decode(frame, &reply); {
	case err == nil && reply.Xid == zkwire.EventXid:
		if !c.watched {
			c.w.violate("I26", "client %s received an event for which it had set no watch", c.name)
		}
		c.watched = false
		return
	case err != nil || reply.Xid != call.Xid:
		c.w.violate("I24", "client %s received the reply to request %d, but expected the reply to request %d (%v)", c.name, reply.Xid, call.Xid, err)
		return
	case reply.Zxid < c.seen:
		c.w.violate("I25", "client %s saw the transaction ID (zxid) go back to %d from %d", c.name, reply.Zxid, c.seen)
	case c.watched && reply.Stat.Version > c.version:
		c.w.violate("I26", "%s read version %d before receiving the event for the watch that it set at version %d", c.name, reply.Stat.Version, c.version)
	}
	if c.seen, l.pending = reply.Zxid, l.pending[1:]; call.then != nil {
		call.then(&reply)
	}
}

func (c *zkClient) ask(r zkwire.Request, then func(*zkwire.Reply)) {
	l := c.link
	r.Xid = int32(c.w.apps.newNumber())
	if l.pending = append(l.pending, pendingCall{zkwire.Header{Xid: r.Xid, Type: r.Type}, then}); r.Type.Writes() {
		l.writes = append(l.writes, r.Xid)
	}
	l.send(&r)
}

// work sends a request without waiting for earlier ones.
func (c *zkClient) work() {
	w := c.w
	watch := zkwire.Request{Type: zkwire.GetData, Path: registerPath, Watch: true}
	watching := func(r *zkwire.Reply) { c.watched, c.version = true, r.Stat.Version }
	switch n := w.rng.IntN(40); {
	case n < 4:
		write := access{key: registerPath, value: w.apps.newValue(), onlyAt: -1}
		if n < 2 {
			write.onlyAt = int64(c.version)
		}
		call := w.beginCall(write)
		c.ask(zkwire.Request{Type: zkwire.SetData, Path: registerPath, Data: []byte(write.value), Version: int32(write.onlyAt)}, func(r *zkwire.Reply) {
			w.endCall(call, r.Err == zkwire.OK)
		})
	case n < 7:
		call := w.beginCall(access{key: registerPath})
		c.ask(zkwire.Request{Type: zkwire.Sync}, nil)
		c.ask(watch, func(r *zkwire.Reply) {
			watching(r)
			w.endCall(call, register{string(r.Data), int64(r.Stat.Version)})
		})
	case n < 8:
		c.ask(zkwire.Request{Type: zkwire.Create, Path: "/lock-", ACL: anybody, Mode: zkwire.EphemeralSequential}, nil)
	case n < 20:
		c.ask(watch, watching)
	default:
		c.ask(zkwire.Request{Type: zkwire.Ping}, nil)
	}
}
