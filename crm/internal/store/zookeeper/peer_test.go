package zookeeper_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

var (
	peerJars     = flag.String("zookeeper", "/usr/share/java/zookeeper.jar", "the class path of the real server to compare with")
	peerIs38     = flag.Bool("old", true, "that is ZooKeeper 3.8, with its known differences")
	ownAddress   = flag.String("holdfast", "", "compare a running daemon with an empty tree, at this address")
	peerSeed     = flag.Uint64("seed", 1, "of the random requests")
	peerRequests = flag.Int("requests", 10_000, "how many of them")
)

// startPeer runs a real ZooKeeper, which sweeps no container.
func startPeer(t *testing.T, properties ...string) string {
	if _, err := os.Stat(filepath.Dir(*peerJars) + "/zookeeper.jar"); err != nil && *peerIs38 {
		testenv.Missing(t, "ZooKeeper is not installed")
	} else if testing.Short() {
		t.Skip("a JVM takes long to start")
	}
	dir, address := t.TempDir(), must(hosts.LoopbackAddress())
	host, port, _ := net.SplitHostPort(address)
	check(os.WriteFile(dir+"/zoo.cfg", fmt.Appendf(nil, "dataDir=%s\nclientPortAddress=%s\nclientPort=%s\nadmin.enableServer=false\nforceSync=no\npreAllocSize=1024\n", dir, host, port), 0o600))
	cmd := exec.CommandContext(t.Context(), "java", "-cp", *peerJars, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dznode.container.checkIntervalMs=2000000000",
		"org.apache.zookeeper.server.ZooKeeperServerMain", dir+"/zoo.cfg")
	cmd.Args = slices.Insert(cmd.Args, 1, properties...)
	check(cmd.Start())
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // it is killed
		close(ended)
	}()
	t.Cleanup(func() { <-ended })
	for tick := time.Tick(50 * time.Millisecond); !serves(address); {
		select {
		case <-tick:
		case <-ended:
			t.Fatal("ZooKeeper does not start")
		}
	}
	return address
}

func serves(address string) bool {
	answer, _ := wordWithin(time.Second, address, "srvr") // while it starts, it may never answer
	return len(answer) > 100
}

// draw makes random requests below one top znode, on few paths so that they meet.
type draw struct {
	*rand.Rand
	top  string
	acls bool     // other than the open one
	made []string // sequential znodes
}

func (d *draw) oneIn(n int) bool { return d.IntN(n) == 0 }

func pick[T any](d *draw, from ...T) T { return from[d.IntN(len(from))] }

func (d *draw) goodPath() string {
	if len(d.made) > 0 && d.oneIn(6) {
		return pick(d, d.made[max(0, len(d.made)-8):]...)
	}
	return d.top + pick(d, "/a", "/b", "/a/a", "/a/b", "/a-b", "/b/ä", "/a/a/a", "/a/a/b", "/b/box")
}

func (d *draw) path() string {
	if d.oneIn(25) {
		return pick(d, "a", d.top[1:]+"/a", d.goodPath()+pick(d, "/", "//a", "/.", "/..", "/...", "/\x00", "/\x01", "/\u0085", "/\ue000", "/😀", "/\xff", "/ "))
	}
	return d.goodPath()
}

func (d *draw) version() int32 { return pick[int32](d, -1, -1, -1, -1, 0, 0, 1, 2, -2) }

func (d *draw) data() []byte { return pick(d, nil, []byte{}, []byte("x"), fmt.Append(nil, d.Uint64())) }

var logins = []string{"ann:secret", "bob:other", "nobody"}

func (d *draw) acl() (acl []zkwire.ACL) {
	if !d.acls || d.oneIn(2) {
		return anybody
	}
	for range pick(d, 0, 1, 1, 1, 2, 2, 2, 3, 3) {
		id := pick(d, anybody[0].ID, anybody[0].ID, zkwire.ID{Scheme: "auth"}, znode.Digest([]byte(pick(d, logins...))), zkwire.ID{Scheme: "ip", Name: pick(d, "127.0.0.1", "127.0.0.0/8", "192.0.2.0/24")})
		if d.oneIn(20) {
			id = zkwire.ID{Scheme: pick(d, "world", "digest", "ip", "sasl?"), Name: pick(d, "", "ann", "ann:", "a:b:c", ":b", "127.0.0.1/33", "127.0.0")}
		}
		acl = append(acl, zkwire.ACL{Perms: pick(d, zkwire.MayAll, zkwire.MayAdmin|zkwire.Perms(d.IntN(16)), zkwire.Perms(d.IntN(32))), ID: id})
	}
	return acl
}

func (d *draw) create() zkwire.Request {
	r := zkwire.Request{Type: pick(d, zkwire.Create, zkwire.Create2), Path: d.path(), Data: d.data(), ACL: d.acl(), Mode: pick[int32](d, 0, 0, 0, 0, 0, 0, 1, 1, 2, 3)}
	switch {
	case r.Path == d.top+"/b/box": // it never gets a child, so no sweep finds it
		r.Type, r.Mode = pick(d, zkwire.CreateContainer, zkwire.Create), zkwire.Container
	case d.oneIn(60):
		r.Type, r.Mode, r.TTL = zkwire.CreateTTL, pick(d, zkwire.WithTTL, zkwire.SequentialWithTTL), 1000
	}
	if znode.Parent(r.Path) == d.top+"/b/box" {
		r.Path = d.top + "/a"
	}
	return r
}

func (d *draw) step() zkwire.Request {
	if d.oneIn(3) {
		return d.create()
	}
	return zkwire.Request{Type: pick(d, zkwire.SetData, zkwire.SetData, zkwire.Delete, zkwire.Delete, zkwire.Check), Path: d.path(), Data: d.data(), Version: d.version()}
}

// request is one for a session. 3.8 has one kind of watch on a path, so there a session has either persistent ones or the others.
func (d *draw) request(persistent bool) zkwire.Request {
	r := zkwire.Request{Path: d.path()}
	mixes := !*peerIs38
	switch n := d.IntN(100); {
	case n < 40:
		for r = d.step(); r.Type == zkwire.Check; r = d.step() {
		}
		if r.Type == zkwire.Create && d.oneIn(30) { // in a multi, 3.8 and 3.9 refuse these differently
			r.Mode = pick[int32](d, -1, 7)
		}
	case n < 50:
		for r.Type = zkwire.Multi; !d.oneIn(3); {
			r.Steps = append(r.Steps, d.step())
		}
	case n < 53:
		for r.Type = zkwire.MultiRead; !d.oneIn(3); {
			r.Steps = append(r.Steps, zkwire.Request{Type: pick(d, zkwire.GetData, zkwire.GetChildren), Path: d.path()})
		}
	case n < 58:
		r.Type, r.ACL, r.Version = zkwire.SetACL, d.acl(), d.version()
	case n < 68:
		r.Type = pick(d, zkwire.GetACL, zkwire.GetACL, zkwire.Sync, zkwire.GetEphemerals, zkwire.GetAllChildrenNumber, zkwire.WhoAmI)
		if r.Type == zkwire.Sync { // ZooKeeper garbles the characters that no path has
			r.Path = d.goodPath()
		}
	case n < 73 && (persistent || mixes):
		r.Type, r.Path = zkwire.AddWatch, pick(d, d.top, d.goodPath())
		if r.Mode = int32(len(r.Path) % 2); mixes {
			r.Mode = d.Int32N(2)
		}
	case n < 77:
		if r.Type, r.Path, r.Mode = pick(d, zkwire.CheckWatches, zkwire.RemoveWatches), d.goodPath(), 3; mixes {
			r.Mode = 1 + d.Int32N(5)
		} else if !persistent {
			r.Mode = 1 + d.Int32N(3)
		}
	default:
		r.Type = pick(d, zkwire.Exists, zkwire.GetData, zkwire.GetChildren, zkwire.GetChildren2)
		r.Watch = d.oneIn(2) && (mixes || !persistent && !(d.acls && r.Type == zkwire.Exists))
	}
	return r
}

// twins are the same session on both servers: ours, then theirs.
type twins struct {
	clients  [2]*raw
	away     bool
	shuffled bool // another session has ended, whose events have no order
}

// comparison is one round, with a top znode and sessions of its own.
type comparison struct {
	*testing.T
	draw
	addresses [2]string
	sessions  [4]twins
	zxids     map[int64]int64 // theirs by ours
	owners    map[int64]int64
	done      int
}

func (c *comparison) connect(s *twins, anew bool) {
	for i, old := range s.clients {
		if old == nil || anew {
			old = &raw{}
		}
		s.clients[i] = dial(c.addresses[i], old.hello)
		s.clients[i].seen = old.seen
	}
	s.away, c.owners[s.clients[0].hello.Session] = false, s.clients[1].hello.Session
	if c.acls && !c.oneIn(4) {
		c.ask(s, zkwire.Request{Type: zkwire.Auth, Path: "digest", Data: []byte(pick(&c.draw, logins...))})
	}
}

func (c *comparison) ask(s *twins, requests ...zkwire.Request) {
	var replies [2][]zkwire.Reply
	for _, client := range s.clients {
		if w := requests[0].Watches; w != nil {
			w.Seen = client.seen
		}
		client.send(requests...)
	}
	for i, client := range s.clients {
		replies[i] = client.receive(requests...)
		if s.shuffled || requests[0].Type == zkwire.Close {
			events := replies[i][:slices.IndexFunc(replies[i], func(r zkwire.Reply) bool { return r.Xid != zkwire.EventXid })]
			slices.SortStableFunc(events, func(a, b zkwire.Reply) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Event, b.Event)) })
		}
	}
	for i, next := 0, requests; len(next) > 0; i++ {
		ours, theirs := replies[0][i], replies[1][i]
		if !c.same(ours, theirs, next[0]) {
			c.Fatalf("after %d requests below %s: %+v\nours:   %+v\ntheirs: %+v", c.done, c.top, next[0], ours, theirs)
		}
		if ours.Xid != zkwire.EventXid {
			if next[0].Mode&zkwire.Sequential != 0 && ours.Path != "" {
				c.made = append(c.made, ours.Path)
			}
			next, c.done = next[1:], c.done+1
		}
	}
	s.shuffled = false
}

// same compares zxids by their order, children as sets, and times not at all.
func (c *comparison) same(ours, theirs zkwire.Reply, r zkwire.Request) bool {
	// In 3.8 exists ignores ACLs, and checkWatches finds the watches of other sessions too.
	if *peerIs38 && theirs.Err == zkwire.OK && (r.Type == zkwire.Exists && ours.Err == zkwire.NoAuth || r.Type == zkwire.CheckWatches && ours.Err == zkwire.NoWatcher) {
		return true
	}
	if len(ours.Steps) != len(theirs.Steps) {
		return false
	}
	for i, step := range ours.Steps {
		if *peerIs38 && step.Type == zkwire.Create2 && r.Steps[i].Mode != zkwire.Container {
			step.Type, step.Stat = zkwire.Create, zkwire.Stat{}
		}
		if !c.same(step, theirs.Steps[i], r.Steps[i]) {
			return false
		}
	}
	if r.Type == zkwire.Auth && ours.Zxid != theirs.Zxid {
		return false
	}
	a, b := &ours.Stat, &theirs.Stat
	for _, pair := range [][2]*int64{{&a.Czxid, &b.Czxid}, {&a.Mzxid, &b.Mzxid}, {&a.Pzxid, &b.Pzxid}} {
		if _, known := c.zxids[*pair[0]]; !known {
			c.zxids[*pair[0]] = *pair[1]
		}
		*pair[0] = c.zxids[*pair[0]]
	}
	a.EphemeralOwner, a.Ctime, a.Mtime, ours.Zxid, ours.Steps = c.owners[a.EphemeralOwner], b.Ctime, b.Mtime, theirs.Zxid, theirs.Steps
	slices.Sort(ours.Names)
	slices.Sort(theirs.Names)
	for _, who := range [][]zkwire.ID{ours.Who, theirs.Who} {
		slices.SortFunc(who, func(a, b zkwire.ID) int { return cmp.Compare(a.Name, b.Name) })
	}
	return reflect.DeepEqual(ours, theirs)
}

// turn lets one session send a burst, go away, come back or end.
func (c *comparison) turn(i int) {
	s, ping := &c.sessions[i], zkwire.Request{Type: zkwire.GetEphemerals}
	switch {
	case s.away:
		c.connect(s, false)
		r := zkwire.Request{Type: pick(&c.draw, zkwire.SetWatches, zkwire.SetWatches2), Watches: &zkwire.Watches{}}
		if w, path := r.Watches, c.goodPath(); i == 0 && len(path)%2 == 0 {
			w.Persistent = []string{path}
		} else if i == 0 {
			w.Recursive = []string{path}
		} else {
			w.Data, w.Exist, w.Children = []string{c.goodPath(), c.goodPath()}, []string{c.goodPath()}, []string{c.goodPath(), c.top}
		}
		c.ask(s, r)
	case c.oneIn(25):
		c.ask(s, ping)
		s.away = true
	case c.oneIn(40):
		c.end(s)
		c.connect(s, true)
	default:
		// ZooKeeper judges a write by the old ACL while a setACL is under way, so a burst ends with one.
		burst := []zkwire.Request{c.request(i == 0)}
		for !c.oneIn(30) && burst[len(burst)-1].Type != zkwire.SetACL {
			burst = append(burst, c.request(i == 0))
		}
		c.ask(s, burst...)
	}
	if s.away {
		s.hangUp()
	}
}

func (s *twins) hangUp() {
	for _, client := range s.clients {
		client.Close()
	}
}

func (c *comparison) end(s *twins) {
	if s.away {
		c.connect(s, false)
	}
	c.ask(s, zkwire.Request{Type: zkwire.Close})
	s.hangUp()
	for i := range c.sessions {
		c.sessions[i].shuffled = true
	}
}

func (c *comparison) run(requests int) {
	for i := range c.sessions {
		c.connect(&c.sessions[i], true)
	}
	c.ask(&c.sessions[0], zkwire.Request{Type: zkwire.Create, Path: c.top, ACL: anybody})
	for c.done < requests {
		c.turn(c.IntN(len(c.sessions)))
	}
	for i := range c.sessions {
		c.end(&c.sessions[i])
	}
	last := int64(-1)
	for _, ours := range slices.Sorted(maps.Keys(c.zxids)) {
		if c.zxids[ours] <= last {
			c.Fatalf("below %s our zxid %d is their %d, which is out of order", c.top, ours, c.zxids[ours])
		}
		last = c.zxids[ours]
	}
}

func TestRepliesAndEventsAreThoseOfZooKeeper(t *testing.T) {
	t.Parallel()
	addresses, done := [2]string{*ownAddress, startPeer(t)}, 0
	if addresses[0] == "" {
		addresses[0], _ = alone(t, unlimited)
	}
	for round := uint64(0); done < *peerRequests; round++ {
		c := &comparison{T: t, addresses: addresses, zxids: map[int64]int64{0: 0}, owners: map[int64]int64{}}
		c.draw = draw{Rand: rand.New(rand.NewPCG(*peerSeed, round)), top: fmt.Sprintf("/r%d-%d", *peerSeed, round), acls: round%2 == 1}
		c.run(1000)
		done += c.done
	}
	t.Logf("%d requests got the same replies and events", done)
	t.Run("its tree moves in", func(t *testing.T) { moveIn(t, addresses[1], fmt.Sprintf("/r%d-0", *peerSeed)) })
}

// moveIn imports a part of a real tree. Both then give the same replies, with the same zxids, times and next sequence numbers.
func moveIn(t *testing.T, peer, top string) {
	address, store := alone(t, unlimited)
	tree := must(transfer.FetchTree(library(t, 30*time.Second, peer), top, func(int) {}))
	loaded := must(tree.Load(t.Context(), loadInto(store), kv.Add, func(int) {}))
	ours, theirs, parents := dial(address, zkwire.Handshake{}), dial(peer, zkwire.Handshake{}), 0
	defer ours.Close()
	defer theirs.Close()
	nodes := slices.Collect(store.Store().Tree.Below(store.Store().Tree.Get(top)))
	for _, n := range nodes {
		requests := []zkwire.Request{{Type: zkwire.GetData, Path: n.Path}, {Type: zkwire.GetACL, Path: n.Path}, {Type: zkwire.Create, Path: n.Path + "/next-", ACL: anybody, Mode: zkwire.Sequential}}
		a, b := ours.ask(requests...), theirs.ask(requests...)
		for i := range a {
			if a[i].Zxid <= b[i].Zxid {
				t.Errorf("the zxid %d is not above the source's", a[i].Zxid)
			}
			if a[i].Zxid = b[i].Zxid; !reflect.DeepEqual(a[i], b[i]) {
				t.Errorf("%+v\nours:   %+v\ntheirs: %+v", requests[i], a[i], b[i])
			}
		}
		parents += min(1, int(n.Created))
	}
	if loaded.Znodes != len(nodes)+1 || parents == 0 {
		t.Errorf("%d znodes were loaded, %d are there, and %d have had children", loaded.Znodes, len(nodes)+1, parents)
	}
}
