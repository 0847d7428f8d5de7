package zkserve

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

var anybody = []zkwire.ACL{{Perms: zkwire.MayAll, ID: zkwire.ID{Scheme: "world", Name: "anyone"}}}

// node is a server with a log that commits when it is told to.
type node struct {
	*Server
	now      time.Time
	settings settings.Coordination
	room     int64
	notes    []string
	accepted uint64
}

func newNode() *node {
	n := &node{now: time.Unix(1_800_000_000, 0), room: 1 << 30}
	n.Server = New(Config{
		Node: "n1", MaxConns: MaxConns, Settings: func() *settings.Coordination { return &n.settings },
		Note: func(_ *Conn, why string, _ ...any) { n.notes = append(n.notes, why) },
	})
	return n
}

// commit applies the parcels that are due, and returns their operations.
func (n *node) commit() (ops znode.Ops) {
	for _, p := range n.Parcels(n.now) {
		for i := range p.Ops {
			n.Applied(n.now, []znode.Step{n.tree.Apply(&p.Ops[i], znode.Env{Room: n.room})})
		}
		n.Settled(p, true)
		ops = append(ops, p.Ops...)
	}
	return ops
}

func (n *node) accept() *Conn {
	p := Peer{Address: netip.MustParseAddrPort("127.0.0.1:1"), Wake: func(*Conn) {}}
	n.accepted += 2
	binary.BigEndian.PutUint64(p.Random[:], n.accepted<<11)
	binary.BigEndian.PutUint64(p.Random[8:], n.accepted<<11)
	return n.Accept(n.now, p)
}

func (n *node) connect() *Conn {
	c := n.accept()
	n.Receive(n.now, c, zkwire.Append(nil, &zkwire.Handshake{Timeout: 6000}))
	n.commit()
	n.read(c)
	return c
}

func (n *node) ask(c *Conn, requests ...zkwire.Request) {
	for _, r := range requests {
		n.Receive(n.now, c, zkwire.Append(nil, &r))
	}
}

// read takes all frames that a client may have.
func (n *node) read(c *Conn) (frames [][]byte) {
	for out := n.Output(n.now, c); out != nil; out = n.Output(n.now, c) {
		for len(out) > 0 {
			frame := out[4:][:binary.BigEndian.Uint32(out)]
			frames, out = append(frames, frame), out[4+len(frame):]
		}
		n.Flushed(n.now, c)
	}
	return frames
}

func (n *node) noted(t *testing.T, part string) {
	t.Helper()
	if !slices.ContainsFunc(n.notes, func(note string) bool { return strings.Contains(note, part) }) {
		t.Errorf("nothing about %q is noted: %q", part, slices.Compact(n.notes))
	}
}

func create(path string, bytes int) zkwire.Request {
	return zkwire.Request{Type: zkwire.Create, Path: path, Data: make([]byte, bytes), ACL: anybody}
}

func replyOf(t zkwire.Type, frame []byte) zkwire.Reply {
	r := zkwire.Reply{Type: t}
	if err := zkwire.Decode(frame, &r); err != nil {
		panic(err)
	}
	return r
}

func TestAReadBetweenTwoWritesOfOneParcelSeesTheFirst(t *testing.T) {
	n := newNode()
	c := n.connect()
	n.ask(c, create("/a", 1), zkwire.Request{Type: zkwire.GetData, Path: "/a", Watch: true}, zkwire.Request{Type: zkwire.SetData, Path: "/a", Version: -1})
	ops, frames := n.commit(), n.read(c)
	if len(ops) != 2 || len(frames) != 4 || len(replyOf(zkwire.GetData, frames[1]).Data) != 1 || replyOf(0, frames[2]).Event != zkwire.DataChanged {
		t.Errorf("%d operations gave %q", len(ops), frames)
	}
}

func TestAtTheRateConnectionsTakeTurns(t *testing.T) {
	n := newNode()
	greedy, modest := n.connect(), n.connect()
	n.settings.WritesPerSecond = 30
	for i := 0; !greedy.Full(); i++ {
		n.ask(greedy, create(fmt.Sprint("/", i), 0))
	}
	n.ask(modest, create("/modest", 0))
	if ops := n.commit(); len(ops) != 4 || len(n.read(modest)) != 1 || greedy.Queued() != maxQueued-3 {
		t.Errorf("%d operations were sent, and %d wait", len(ops), greedy.Queued())
	}
}

func TestAClientThatNeverReadsIsBounded(t *testing.T) {
	n := newNode()
	c, writer := n.connect(), n.connect()
	n.ask(c, create("/large", 1_000_000), zkwire.Request{Type: zkwire.AddWatch, Path: "/", Mode: 1})
	for n.commit(); !c.Full(); n.commit() {
		n.ask(c, zkwire.Request{Type: zkwire.GetData, Path: "/large"}, zkwire.Request{Type: zkwire.Sync})
	}
	if c.Closed() || c.held > maxOutput+(1+maxPassed)<<20 {
		t.Fatalf("it holds %d bytes", c.held)
	}
	path := "/" + strings.Repeat("x", 100_000)
	for range 200 {
		n.ask(writer, create(path, 0), zkwire.Request{Type: zkwire.Delete, Path: path, Version: -1})
		n.commit()
		n.read(writer)
	}
	if n.noted(t, "events unread"); !c.Closed() || writer.Closed() || n.held != writer.held || n.watches.count != 0 {
		t.Errorf("%d bytes and %d watches are left", n.held, n.watches.count)
	}
}

func TestASlowReaderGetsAllItsReplies(t *testing.T) {
	n := newNode()
	c, replies := n.connect(), 0
	n.ask(c, create("/large", 1_000_000))
	for range 100 {
		n.ask(c, zkwire.Request{Type: zkwire.GetData, Path: "/large"}, zkwire.Request{Type: zkwire.Sync})
	}
	for range 200 {
		n.commit()
		replies += len(n.read(c))
	}
	if replies != 201 {
		t.Errorf("%d replies; %q", replies, n.notes)
	}
}

func TestAHangUpLosesNoReplyWheneverItComes(t *testing.T) {
	for _, last := range []zkwire.Type{zkwire.Close, zkwire.Sync, zkwire.Ping} {
		for moment := range 3 {
			n := newNode()
			c, replies := n.connect(), 0
			n.ask(c, create("/a", 0), zkwire.Request{Type: last})
			steps := []func(){func() { n.commit() }, func() { replies = len(n.read(c)) }}
			for _, step := range slices.Insert(steps, moment, func() { n.HangUp(c) }) {
				step()
			}
			if replies != 2 || !c.Closed() {
				t.Errorf("last request %v, hang-up after %d steps: %d replies, closed: %t", last, moment, replies, c.Closed())
			}
		}
	}
}

func TestAllConnectionsTogetherAreBounded(t *testing.T) {
	n := newNode()
	modest := n.connect()
	for range 5000 {
		n.Expect(n.accept(), 100)
	}
	if n.noted(t, "4096 connections"); len(n.conns) != MaxConns-MaxConns/10 {
		t.Errorf("%d connections", len(n.conns))
	}
	for _, c := range n.Conns()[1:200] {
		n.Expect(c, zkwire.MaxFrame)
	}
	if n.noted(t, "128 MiB"); n.held > maxHeld || modest.Closed() {
		t.Errorf("half frames take %d bytes", n.held)
	}
	n.Tick(n.now.Add(greetingTime), true)
	if n.noted(t, "no handshake"); len(n.conns) != 1 || n.held != 0 {
		t.Errorf("%d connections and %d bytes are left", len(n.conns), n.held)
	}
}

func TestWatchesAreBounded(t *testing.T) {
	n := newNode()
	c, long := n.connect(), strings.Repeat("x", 256*999)
	for i := range MaxWatches*9/10/1000 + 1 {
		n.ask(c, zkwire.Request{Type: zkwire.Exists, Path: fmt.Sprint("/", i, long), Watch: true})
	}
	frames := n.read(c)
	if n.noted(t, "watch was refused"); replyOf(0, frames[len(frames)-2]).Err != zkwire.NoNode || replyOf(0, frames[len(frames)-1]).Err != zkwire.SystemError {
		t.Error("the limit is elsewhere")
	}
	if n.ask(c, zkwire.Request{Type: zkwire.SetWatches, Watches: &zkwire.Watches{Exist: []string{"/more"}}}); !c.Closed() || n.Stats().WatchUsage.Total != 0 {
		t.Error("a watch is lost in silence")
	}
}

func TestAFullStoreRefusesOnlyWhatGrows(t *testing.T) {
	n := newNode()
	c := n.connect()
	n.ask(c, create("/a", 10))
	n.commit()
	n.room = -1
	n.ask(c, create("/b", 0), zkwire.Request{Type: zkwire.SetData, Path: "/a", Version: -1}, zkwire.Request{Type: zkwire.Delete, Path: "/a", Version: -1})
	n.commit()
	var got []zkwire.Code
	for _, frame := range n.read(c) {
		got = append(got, replyOf(zkwire.Delete, frame).Err)
	}
	if n.noted(t, "store is full"); !slices.Equal(got, []zkwire.Code{zkwire.OK, zkwire.SystemError, zkwire.OK, zkwire.OK}) {
		t.Errorf("got %v", got)
	}
}

func TestAClientHearsNothingWithoutAConfirmedKeepalive(t *testing.T) {
	n := newNode()
	c := n.connect()
	n.now = n.now.Add(3 * time.Second) // a third of its timeout, and a second
	if n.ask(c, zkwire.Request{Type: zkwire.Ping}); n.read(c) != nil {
		t.Fatal("it is answered")
	}
	if n.commit(); len(n.read(c)) != 1 {
		t.Fatal("the keepalive does not release the answer")
	}
	n.ask(c, zkwire.Request{Type: zkwire.Ping})
	n.Tick(n.now.Add(keepaliveEvery), true)
	n.Parcels(n.now)
	n.Tick(n.now.Add(stallLimit), true)
	if n.noted(t, "cannot reach a majority"); !c.Closed() || !n.connect().Closed() {
		t.Error("a node whose keepalives hang goes on serving")
	}
}

// FuzzReceive sends any two frames after a handshake. The tree must stay one that a snapshot gives back.
func FuzzReceive(f *testing.F) {
	steps := []zkwire.Request{create("/a/b", 1), {Type: zkwire.Check, Path: "/a"}, {Type: zkwire.Delete, Path: "/a/b", Version: -1}}
	for t := range zkwire.Type(110) {
		r := zkwire.Request{Type: t, Path: "/a", ACL: anybody, Version: -1, Mode: 1, Watch: true, Watches: &zkwire.Watches{Data: []string{"/a"}}}
		if t == zkwire.Multi {
			r.Steps = steps
		}
		if served[t] || t.Writes() {
			f.Add(zkwire.Append(nil, &r), zkwire.Append(nil, &steps[0]))
		}
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var once, twice zkwire.Request
		if zkwire.Decode(first, &once) == nil {
			if again := zkwire.Append(nil, &once); zkwire.Decode(again, &twice) != nil || !bytes.Equal(again, zkwire.Append(nil, &twice)) {
				t.Fatalf("%+v is read back as %+v", once, twice)
			}
		}
		n := newNode()
		n.Receive(n.now, n.accept(), first)
		c := n.connect()
		n.ask(c, create("/a", 0))
		n.Receive(n.now, c, first)
		n.Receive(n.now, c, second)
		n.commit()
		n.commit()
		n.read(c)
		if c.Queued() > 0 {
			t.Errorf("%d requests have no reply", c.Queued())
		}
		for _, c := range n.Conns() {
			n.Close(c, "")
		}
		restored, snapshot := znode.New(), zkwire.Append(nil, n.tree)
		if err := zkwire.Decode(snapshot, restored); err != nil || restored.Bytes() != n.tree.Bytes() || !bytes.Equal(zkwire.Append(nil, restored), snapshot) {
			t.Errorf("the snapshot gives another tree (%v)", err)
		}
		if n.held != 0 || n.watches.count != 0 || len(n.sessions) != 0 {
			t.Errorf("%d bytes, %d watches and %d sessions are left", n.held, n.watches.count, len(n.sessions))
		}
	})
}
