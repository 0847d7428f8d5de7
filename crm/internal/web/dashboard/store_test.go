package dashboard

import (
	"context"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lock"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// listedLocks are those of the store. Nobody takes one through the pages.
type listedLocks struct {
	backend.Locks
	c *cluster
}

func (c *cluster) Locks() backend.Locks { return listedLocks{c: c} }

func (listedLocks) HeldOn(string) []string { return nil }

func (l listedLocks) List(context.Context, bool) []apitypes.Lock {
	return lock.List(l.c.store.Store(), l.c.State())
}

func TestTheStoreShowsWhoHoldsALock(t *testing.T) {
	c := newCluster(t, 2)
	for i, node := range []string{"n1", "n2"} {
		guard := &kv.Guard{Lock: "nightly", Node: node, Boot: 1, Holder: "<b>job@" + node}
		if err := c.store.Do(t.Context(), kv.Op{Grant: &kv.Session{ID: int64(i + 1), TTL: 600, Guard: guard}}).Err; err != nil {
			t.Fatal(err)
		}
	}
	_, page := c.request(looker, "/ui/store", nil)
	says(t, page, "nightly is held by <b>job@n1 on n1 · token 2 · guarded", "Next: <b>job@n2")
}

func TestABrokenCopyIsTold(t *testing.T) {
	c := newCluster(t, 1)
	if c.store.ApplyData(c.State(), core.Entry{Data: []byte{1, 99, 0}}, false); c.store.CatchUp(t.Context()) == nil {
		t.Fatal("an unknown operation is applied")
	}
	_, page := c.request(looker, "/ui/store", nil)
	says(t, page, "copy of the store is broken")
	if metrics := string(c.pages.server.Feed().Status().Metrics()); !strings.Contains(metrics, "\nholdfast_store_broken 1\n") {
		t.Errorf("the metrics do not tell:\n%s", metrics)
	}
}

func TestTheStoreShowsKeysOnlyToThoseWhoMayReadThem(t *testing.T) {
	c := newCluster(t, 2)
	ops := []kv.Op{
		{Grant: &kv.Session{ID: 0xab, TTL: 600, Node: "n2", Client: "patroni"}},
		{Txn: kv.Single(&pb.PutRequest{Key: []byte("/a/<img>"), Value: []byte("hunter2 <img>\x1b[2J"), Lease: 0xab})},
		{Txn: kv.Single(&pb.PutRequest{Key: []byte("/a/long"), Value: []byte("x" + strings.Repeat("ä", 5000))})},
	}
	for i := range storeRows {
		ops = append(ops, kv.Op{Txn: kv.Single(&pb.PutRequest{Key: fmt.Appendf(nil, "/b/%03d\xff", i)})})
	}
	for _, op := range ops {
		if err := c.store.Do(t.Context(), op).Err; err != nil {
			t.Fatal(err)
		}
	}
	page := c.crawl(looker)["/ui/store"]
	if says(t, page, "102 keys", "of 64MiB", "ab of patroni through n2", "requires the role all"); strings.Contains(page, "hunter") || strings.Contains(page, "/a/") {
		t.Errorf("a key is shown without the right to read it: %s", page)
	}
	pages := c.crawl(admin)
	if says(t, pages["/ui/store"], "/a/<img>", `"hunter2 <img>\x1b[2J"`, "session ab", "ää …"); strings.Contains(pages["/ui/store"], "<img") {
		t.Error("a key has become markup")
	}
	says(t, pages[link("store", "from", "/b/098\xff")], `"/b/098\xff"`, `"/b/099\xff"`)
	if _, page = c.request(admin, "/ui/store?prefix=/b/05", nil); strings.Count(page, "<code>") != 10 {
		t.Errorf("the prefix does not select ten keys: %s", words(page))
	}
}

func TestTheTreeShowsZnodesOnlyToThoseWhoMayReadThem(t *testing.T) {
	c, session := newCluster(t, 2), znode.Session{ID: 0xab, Timeout: 600_000, Node: "n2", From: "192.0.2.9:4711"}
	ops, acl := znode.Ops{{Kind: znode.Open, Session: session}}, []zkwire.ACL{{Perms: zkwire.MayAll, ID: znode.Digest([]byte("ann:secret"))}}
	for i := range storeRows + 1 {
		r := zkwire.Request{Type: zkwire.Create, Path: fmt.Sprintf("/%03d-private<img>", i), Data: []byte("hunter2 <img>"), ACL: acl, Mode: zkwire.Ephemeral}
		ops = append(ops, znode.Op{Kind: znode.Write, Session: session, Frame: zkwire.Append(nil, &r)})
	}
	if err := c.store.Do(t.Context(), kv.Op{Tree: ops}).Err; err != nil {
		t.Fatal(err)
	}
	// The markup has hashes in base 36, which spell short words now and then. No hash has a hyphen.
	page := c.crawl(looker)["/ui/znodes"]
	if says(t, page, "101 znodes", "0xab from 192.0.2.9:4711 through n2", "requires the role all"); strings.Contains(page, "hunter") || strings.Contains(page, "-private") {
		t.Errorf("a znode is shown without the right to read it: %s", page)
	}
	_, page = c.request(admin, "/ui/znodes", nil)
	if says(t, page, "000-private<img>", "hunter2 <img>", "session 0xab", "More children"); strings.Contains(page, "<img") {
		t.Error("a znode has become markup")
	}
	_, page = c.request(admin, link("znodes", "path", "/100-private<img>"), nil)
	says(t, page, "ACL digest:ann:x:cdrwa")
}
