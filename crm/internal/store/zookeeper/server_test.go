package zookeeper_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/membership/core"
)

var open = zk.WorldACL(zk.PermAll)

func word(address, word string) (string, error) { return wordWithin(time.Hour, address, word) }

func wordWithin(limit time.Duration, address, word string) (string, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	check(conn.SetDeadline(time.Now().Add(limit)))
	_, err = io.WriteString(conn, word+"\n")
	answer, unread := io.ReadAll(conn)
	return string(answer), errors.Join(err, unread)
}

func loadInto(store *replica.Service) transfer.Target {
	return func(ctx context.Context, piece kv.Load) (*kv.Loaded, error) {
		if err := kv.CheckLoad(&piece, store.Settings()); err != nil {
			return nil, err
		}
		result := store.Do(ctx, kv.Op{Load: &piece})
		return &result.Loaded, result.Err
	}
}

func TestALockHasOneHolder(t *testing.T) {
	t.Parallel()
	address, _ := alone(t, settings.Coordination{})
	var inside sync.Mutex
	var all sync.WaitGroup
	for range 4 {
		lock := zk.NewLock(library(t, 30*time.Second, address), "/lock", open)
		all.Go(func() {
			for range 10 {
				if check(lock.Lock()); !inside.TryLock() {
					t.Error("two hold it")
					return
				}
				inside.Unlock()
				check(lock.Unlock())
			}
		})
	}
	all.Wait()
}

func TestASessionMovesOnWithItsZnodesAndWatches(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, settings.Coordination{})
	first := dial(nodes[2].Address, zkwire.Handshake{})
	first.ask(zkwire.Request{Type: zkwire.Create, Path: "/mine", ACL: anybody, Mode: zkwire.Ephemeral})
	nodes[2].Stop()
	other := dial(nodes[0].Address, zkwire.Handshake{})
	defer other.Close()
	other.ask(zkwire.Request{Type: zkwire.SetData, Path: "/mine", Data: make([]byte, 100<<10), Version: -1})
	nodes[2].Start()
	nodes[2].Await(func(v core.View) bool { return v.Quorum })
	second := dial(nodes[1].Address, first.hello)
	got := second.ask(zkwire.Request{Type: zkwire.SetWatches, Watches: &zkwire.Watches{Seen: first.seen, Data: []string{"/mine"}}}, zkwire.Request{Type: zkwire.GetEphemerals})
	if len(got) != 3 || got[0].Event != zkwire.DataChanged || !slices.Equal(got[2].Names, []string{"/mine"}) {
		t.Errorf("on another node it gets %+v", got)
	}
	wrong := first.hello
	wrong.Password = make([]byte, 16)
	if c := dial(nodes[0].Address, wrong); c.hello.Timeout != 0 || c.closed() != 0 {
		t.Errorf("a wrong password gets %+v", c.hello)
	}
	must(nodes[2].Latest(t.Context()))
	third := dial(nodes[2].Address, first.hello)
	if second.closed(); third.hello.Session != first.hello.Session || third.ask(zkwire.Request{Type: zkwire.Close})[0].Err != zkwire.OK {
		t.Errorf("the restarted node does not know the session: %+v", third.hello)
	}
	if got := other.ask(zkwire.Request{Type: zkwire.Sync}, zkwire.Request{Type: zkwire.Exists, Path: "/mine"}); got[1].Err != zkwire.NoNode {
		t.Errorf("the znode outlives its session: %+v", got)
	}
}

func TestWithoutAMajorityNobodyIsServed(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, settings.Coordination{})
	c := dial(nodes[2].Address, zkwire.Handshake{})
	nodes[0].Stop()
	nodes[1].Stop()
	if c.send(zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: anybody}); c.closed() != 0 {
		t.Error("a write is answered")
	}
	nodes[2].Await(func(v core.View) bool { return !v.Quorum })
	if got := must(word(nodes[2].Address, "srvr")); !strings.Contains(got, "not currently serving") {
		t.Errorf("monitoring is told %q", got)
	}
}

func TestFourLetterWords(t *testing.T) {
	t.Parallel()
	address, _ := alone(t, settings.Coordination{})
	must(library(t, 30*time.Second, address).Create("/a", nil, zk.FlagEphemeral, open))
	for sent, want := range map[string]string{
		"ruok": "imok", "isro": "rw", "envi": "\nzookeeper.version=3.9.4-holdfast, built on ", "conf": "\nmaxSessionTimeout=40000\n",
		"srvr": "\nZxid: 0x1\nMode: leader\nNode count: 5\n", "stat": "\nClients:\n /127.0.0.1:", "mntr": "\nzk_ephemerals_count\t1\n", "dump": "is not executed",
	} {
		if got := must(word(address, sent)); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", sent, got, want)
		}
	}
	if stats, ok := zk.FLWSrvr([]string{address}, time.Minute); !ok || stats[0].NodeCount != 5 {
		t.Errorf("a library reads %+v", stats[0])
	}
}

func TestRestrictedFourLetterWords(t *testing.T) {
	t.Parallel()
	address, _ := alone(t, settings.Coordination{})
	for _, sent := range settings.RestrictedWords {
		if got := must(word(address, sent)); !strings.Contains(got, "four-letter-words") {
			t.Errorf("%s by default: %q", sent, got)
		}
	}
	address, _ = alone(t, settings.Coordination{ZooKeeper: &settings.ZooKeeper{FourLetterWords: "*"}})
	c := dial(address, zkwire.Handshake{})
	defer c.Close()
	c.ask(zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: anybody, Mode: zkwire.Ephemeral}, zkwire.Request{Type: zkwire.GetData, Path: "/a", Watch: true})
	id := fmt.Sprintf("%#x", c.hello.Session)
	for _, step := range [][2]string{
		{"cons", "recved=3,sent=3,sid=" + id + ",lop=GETD,"},
		{"dump", "Sessions with Ephemerals (1):\n" + id + ":\n\t/a\n"},
		{"wchs", "1 connections watching 1 paths\nTotal watches:1\n"},
		{"wchc", id + "\n\t/a\n\n"},
		{"wchp", "/a\n\t" + id + "\n\n"},
		{"dirs", "\nlogdir_size: "},
		{"mntr", "\nzk_open_file_descriptor_count\t"},
		{"mntr", "\nzk_pending_syncs\t0\n"},
		{"srst", "Server stats reset.\n"},
		{"srvr", "\nReceived: 0\n"},
		{"crst", "Connection stats reset.\n"},
		{"cons", "recved=0,sent=0,sid=" + id + ",lop=NA,"},
		{"stmk", "crm kv status"},
	} {
		if got := must(word(address, step[0])); !strings.Contains(got, step[1]) {
			t.Errorf("%s: %q, want %q", step[0], got, step[1])
		}
	}
	for i := range 10 {
		c.ask(zkwire.Request{Type: zkwire.AddWatch, Path: fmt.Sprint("/", i, strings.Repeat("x", 1_000_000))})
	}
	if got := must(word(address, "wchc")); len(got) > 5<<20 || !strings.HasSuffix(got, "(truncated)\n\n") {
		t.Errorf("a listing has %d bytes", len(got))
	}
}

func TestWhatEndsAConnection(t *testing.T) {
	t.Parallel()
	address, _ := alone(t, unlimited)
	frame := func(r zkwire.Request) string { return string(zkwire.AppendFrame(nil, &r)) }
	for name, c := range map[string]struct {
		sent string
		code zkwire.Code // OK: no reply
	}{
		"a frame that claims 2 GB": {"\x7f\xff\xff\xff", zkwire.OK},
		"a negative length":        {"\xff\xff\xff\xff", zkwire.OK},
		"one byte too many":        {"\x00\x10\x00\x00", zkwire.OK},
		"no header":                {"\x00\x00\x00\x01x", zkwire.OK},
		"an unknown request":       {frame(zkwire.Request{Type: 500}), zkwire.Unimplemented},
		"SASL":                     {frame(zkwire.Request{Type: zkwire.SASL}), zkwire.AuthFailed},
		"an unknown scheme":        {frame(zkwire.Request{Type: zkwire.Auth, Path: "kerberos"}), zkwire.AuthFailed},
	} {
		client, reply := dial(address, zkwire.Handshake{}), zkwire.Reply{}
		if must(io.WriteString(client, c.sent)); c.code != zkwire.OK {
			check(zkwire.Decode(must(client.frame()), &reply))
		}
		if more := client.closed(); reply.Err != c.code || more != 0 {
			t.Errorf("%s: %+v, and %d more", name, reply, more)
		}
		client.Close()
	}
	for _, other := range []string{"GET / HTTP/1.1\r\n\r", "\x16\x03\x01\x02\x00\x01", "\x00\x00\x00\x03abc"} {
		if got, _ := word(address, other); got != "" { // the connection may be reset
			t.Errorf("%q gets %q", other, got)
		}
	}
}

func TestAClientThatHangsUpIsStillHeard(t *testing.T) {
	t.Parallel()
	address, store := alone(t, unlimited)
	c, requests := dial(address, zkwire.Handshake{}), []zkwire.Request{}
	defer c.Close()
	for i := range 1500 { // more than a connection's queue
		requests = append(requests, zkwire.Request{Type: zkwire.Create, Path: fmt.Sprint("/", i), ACL: anybody})
	}
	c.send(append(requests, zkwire.Request{Type: zkwire.Close})...)
	check(c.Conn.(*net.TCPConn).CloseWrite())
	if replies, tree := c.closed(), store.Store().Tree; replies != 1501 || tree.Len() != 1500 || tree.SessionCount() != 0 {
		t.Errorf("%d replies, %d znodes, %d sessions", replies, tree.Len(), tree.SessionCount())
	}
}

func TestASilentSessionExpires(t *testing.T) {
	t.Parallel()
	address, _ := alone(t, settings.Coordination{ZooKeeper: &settings.ZooKeeper{MaxSessionTimeout: 4000}})
	c, begun := dial(address, zkwire.Handshake{}), time.Now()
	defer c.Close()
	c.ask(zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: anybody, Mode: zkwire.Ephemeral})
	if c.closed(); time.Since(begun) < 4*time.Second {
		t.Errorf("it is closed after %v", time.Since(begun))
	}
	if again := dial(address, c.hello); again.hello.Timeout != 0 || again.closed() != 0 {
		t.Errorf("it comes back with %+v", again.hello)
	}
}

func TestAnImportFailsWhileApplicationsWrite(t *testing.T) {
	t.Parallel()
	source, _ := alone(t, unlimited)
	_, store := alone(t, unlimited)
	conn := library(t, 30*time.Second, source)
	must(conn.Create("/a", nil, 0, open))
	tree := must(transfer.FetchTree(conn, "/", func(int) {}))
	must(conn.Set("/a", []byte("new"), -1))
	if _, err := tree.Load(t.Context(), loadInto(store), kv.Add, func(int) {}); !errors.Is(err, transfer.ErrChanged) || store.Store().Tree.Len() != 0 {
		t.Errorf("%v, with %d znodes", err, store.Store().Tree.Len())
	}
	must(conn.Create("/b", nil, 0, append(zk.DigestACL(zk.PermAll, "ann", "secret"), zk.WorldACL(zk.PermRead)...)))
	if _, err := transfer.FetchTree(conn, "/", func(int) {}); !errors.Is(err, transfer.ErrUnreadable) {
		t.Errorf("a masked ACL gives %v", err)
	}
}
