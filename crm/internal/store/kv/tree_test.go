package kv

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

var anybody = []zkwire.ACL{{Perms: zkwire.MayAll, ID: zkwire.ID{Scheme: "world", Name: "anyone"}}}

// withTree is a store in which the sessions 1, on its node n1, and 2, through n1, write.
type withTree struct {
	*testing.T
	*Store
	in     settings.Coordination
	era    int
	n1Dead bool
}

func (w *withTree) Settings() *settings.Coordination { return &w.in }
func (*withTree) Format() uint64                     { return settings.ExtendedFormat }
func (*withTree) Revocations() uint64                { return 0 }
func (w *withTree) Era() int                         { return w.era }
func (w *withTree) Member(string, uint64) bool       { return false } // clients come before their node has joined
func (w *withTree) Dead(string, uint64) bool         { return w.n1Dead }
func (w *withTree) Off(string, uint64) bool          { return true }

func newWithTree(t *testing.T) *withTree {
	w := &withTree{T: t, Store: New()}
	w.open(1)
	w.open(2)
	return w
}

// do sends an operation through its encoding, and the store through its snapshot.
func (w *withTree) do(op Op) Result {
	encoded, _ := op.Encode()
	batch, err := DecodeBatch(EncodeBatch(1_800_000_000_000, encoded))
	next, results := w.Apply(batch, w, true)
	snapshot, _ := next.AppendSnapshot(nil)
	restored, unread := Restore(snapshot)
	if err != nil || unread != nil {
		w.Fatal(err, unread)
	}
	if again, _ := restored.AppendSnapshot(nil); !bytes.Equal(again, snapshot) || restored.Bytes() != next.Bytes() || restored.Tree.HasSpent() != next.Tree.HasSpent() {
		w.Fatal("the snapshot gives another store")
	}
	w.Store = restored
	return results[0]
}

func (w *withTree) open(id int64) zkwire.Code {
	return w.do(Op{Tree: znode.Ops{{Kind: znode.Open, Session: znode.Session{ID: id, Node: "n1", Local: id == 1}}}}).Step.Reply.Err
}

func (w *withTree) ask(session int64, r zkwire.Request) zkwire.Reply {
	r.ACL, r.Version = anybody, zkwire.AnyVersion
	return w.do(Op{Tree: znode.Ops{{Kind: znode.Write, Session: znode.Session{ID: session}, Frame: zkwire.Append(nil, &r)}}}).Step.Reply
}

func (w *withTree) create(session int64, path string, mode int32) zkwire.Reply {
	return w.ask(session, zkwire.Request{Type: zkwire.Create2, Path: path, Mode: mode, Data: []byte("old")})
}

func (w *withTree) has(want string) {
	w.Helper()
	var paths []string
	for n := range w.Tree.Below(w.Tree.Get(znode.Root)) {
		if !znode.IsReserved(n.Path) {
			paths = append(paths, n.Path)
		}
	}
	if slices.Sort(paths); strings.Join(paths, " ") != want {
		w.Errorf("the tree has %q, want %q", paths, want)
	}
}

func (w *withTree) dump() (saved []Saved) {
	for n := range w.Tree.All() {
		if n.Saved() {
			saved = append(saved, Saved{Znode: n})
		}
	}
	return saved
}

func TestOnlyTheSessionsOfADeadNodesOwnProgramsEndWithIt(t *testing.T) {
	w := newWithTree(t)
	w.create(1, "/local", zkwire.Ephemeral)
	w.create(2, "/remote", zkwire.Ephemeral)
	w.Store = w.Follow(0, w)
	w.has("/local /remote")
	w.n1Dead = true
	w.Store = w.Follow(0, w)
	w.has("/remote")
}

func TestARecoveryEndsAllSessionsAndLiftsTheZxid(t *testing.T) {
	w := newWithTree(t)
	w.create(2, "/kept", 0)
	w.create(2, "/lock", zkwire.Ephemeral)
	w.era++
	if w.Store = w.Follow(0, w); w.Tree.SessionCount() != 0 || w.Tree.Zxid < 1<<32 {
		t.Errorf("%d sessions, zxid %d", w.Tree.SessionCount(), w.Tree.Zxid)
	}
	w.has("/kept")
}

func TestASweepTakesContainersThatHaveBeenUsed(t *testing.T) {
	w := newWithTree(t)
	for _, path := range []string{"/busy", "/new", "/used", "/used/inner"} {
		w.ask(1, zkwire.Request{Type: zkwire.CreateContainer, Path: path, Mode: zkwire.Container})
	}
	w.create(1, "/used/inner/lock", zkwire.Ephemeral)
	w.create(2, "/busy/lock", zkwire.Ephemeral)
	w.ask(1, zkwire.Request{Type: zkwire.Close})
	for w.Tree.HasSpent() {
		w.do(Op{Tree: znode.Ops{{Kind: znode.Sweep}}})
	}
	w.has("/busy /busy/lock /new")
}

func TestKeysAndZnodesShareTheQuota(t *testing.T) {
	w := newWithTree(t)
	w.in.Quota = 4096
	put := Op{Txn: Single(&pb.PutRequest{Key: []byte("a"), Value: make([]byte, 2000)})}
	large := zkwire.Request{Type: zkwire.Create, Path: "/a", Data: make([]byte, 2000)}
	if w.ask(1, large); w.do(put).Err == nil {
		t.Error("a key is taken beyond the quota")
	}
	w.ask(1, zkwire.Request{Type: zkwire.Delete, Path: "/a"})
	if w.do(put).Err != nil || w.ask(1, large).Err != zkwire.SystemError {
		t.Error("a znode is taken beyond the quota, or a deletion makes no room")
	}
}

func TestARestoreFreesNoLockAndTurnsNoCounterBack(t *testing.T) {
	w := newWithTree(t)
	for _, path := range []string{"/changed", "/deleted", "/deleted/below", "/queue", "/same"} {
		w.create(2, path, 0)
	}
	backup, same := w.dump(), w.Tree.Get("/same").Stat()
	w.ask(2, zkwire.Request{Type: zkwire.SetData, Path: "/changed"})
	w.do(Op{Tree: znode.Ops{{Kind: znode.Remove, Path: "/deleted", Recursive: true}}})
	w.create(2, "/deleted", zkwire.Ephemeral)
	w.create(2, "/queue/", zkwire.Sequential)
	w.create(2, "/new", 0)
	w.create(2, "/new/lock", zkwire.Ephemeral)
	before := w.Tree.Zxid
	if done := w.do(Op{Load: &Load{ID: 1, Mode: Replace, Keys: backup, Finish: &Source{At: 1}}}); done.Loaded.Znodes != 3 || done.Loaded.KeptOut != 2 {
		t.Fatalf("%+v", done)
	}
	w.has("/changed /deleted /new /new/lock /queue /same")
	if n := w.Tree.Get("/changed"); string(n.Data) != "old" || n.Version != 2 || n.Mzxid <= before || w.Tree.Get("/same").Stat() != same {
		t.Errorf("a client would not notice %+v, or an untouched znode has changed", n)
	}
	if next := w.create(2, "/queue/", zkwire.Sequential).Path; next != "/queue/0000000001" {
		t.Errorf("the next one is %s", next)
	}
}

func TestAnImportServesNobodyUntilItIsWhole(t *testing.T) {
	source, w := newWithTree(t), newWithTree(t)
	source.create(1, "/a", 0)
	source.create(1, "/a/b", 0)
	nodes, revision := source.dump(), w.Revision
	w.create(1, "/a", 0) // as after a trial
	w.create(1, "/a/", zkwire.Sequential)
	w.create(1, "/a/", zkwire.Sequential)
	w.ask(1, zkwire.Request{Type: zkwire.SetData, Path: "/a"})
	first := Op{Load: &Load{ID: 1, Mode: Overwrite, Keys: nodes[:2]}}
	if w.ask(1, zkwire.Request{Type: zkwire.Close}); w.do(first).Err == nil {
		t.Error("it begins beside a session")
	}
	w.ask(2, zkwire.Request{Type: zkwire.Close})
	w.do(first)
	if w.has("/a /a/0000000000 /a/0000000001"); w.open(3) == zkwire.OK {
		t.Error("session started in the middle")
	}
	done := w.do(Op{Load: &Load{ID: 1, Mode: Overwrite, Before: 2, Keys: nodes[2:], Finish: &Source{At: 1}}})
	if w.has("/a /a/b"); done.Loaded.Znodes != 2 || w.Revision != revision || w.open(3) != zkwire.OK || w.Tree.Get("/a").Stat() != source.Tree.Get("/a").Stat() {
		t.Errorf("after it: %+v", done)
	}
	w.ask(3, zkwire.Request{Type: zkwire.Close})
	for name, l := range map[string]*Load{"a second import": {Mode: Add, Keys: nodes}, "an orphan": {Mode: Overwrite, Keys: nodes[2:]}} {
		if l.Finish = (&Source{At: 1}); w.do(Op{Load: l}).Err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}
