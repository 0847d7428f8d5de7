package transfer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Why the tree of a ZooKeeper is not copied.
var (
	ErrChanged    = errors.New("the ZooKeeper tree changed while it was being read")
	ErrUnreadable = errors.New("cannot be read, or part of its ACL is hidden")
	ErrUnfit      = errors.New("cannot be imported")
)

// atOnce is how many znodes are asked for together.
const atOnce = 64

// FetchTree is the stream of a running ZooKeeper's znodes: those from top down, and the ones above it.
// The protocol has no snapshots. So they are read once here and once by the stream, which fails on any difference.
func FetchTree(conn *zk.Conn, top string, progress func(znodes int)) (*Stream, error) {
	s := &Stream{Head: Head{Source: kv.Source{At: time.Now().UnixMilli()}}}
	first := newChecksum(Head{})
	err := walk(conn, top, func(n *znode.Node) error {
		if first.add(kv.Saved{Znode: n}); n.Owner != 0 {
			s.Leased++
			s.Omitted.Add(Ephemerals, n.Path)
		} else if n.Path != znode.Root {
			s.Znodes++
		}
		progress(s.Znodes)
		return nil
	})
	if err == nil {
		s.surveyZooKeeper(conn, top)
	}
	s.Each = func(take func(kv.Saved) error) error {
		second := newChecksum(Head{})
		err := walk(conn, top, func(n *znode.Node) error {
			if second.add(kv.Saved{Znode: n}); n.Owner != 0 {
				return nil
			}
			return take(kv.Saved{Znode: n})
		})
		if err == nil && first.String() != second.String() {
			return ErrChanged
		}
		return err
	}
	return s, err
}

// isCopied reports whether a znode is in the subtree at top, or is one of its ancestors.
func isCopied(path, top string) bool {
	return !znode.IsReserved(path) && (strings.HasPrefix(top+"/", path+"/") || strings.HasPrefix(path, znode.Child(top, "")))
}

// walk yields each znode after its parent.
func walk(conn *zk.Conn, top string, take func(*znode.Node) error) error {
	if _, err := conn.Sync(znode.Root); err != nil { // the server may be a follower that lags
		return err
	}
	for queue := []string{znode.Root}; len(queue) > 0; {
		paths := queue[:min(len(queue), atOnce)]
		nodes, children, errs := make([]*znode.Node, len(paths)), make([][]string, len(paths)), make([]error, len(paths))
		var reading sync.WaitGroup
		for i, path := range paths {
			reading.Go(func() { nodes[i], children[i], errs[i] = fetchZnode(conn, path) })
		}
		reading.Wait()
		queue = queue[len(paths):]
		for i, n := range nodes {
			if errs[i] == nil {
				errs[i] = take(n)
			}
			if errs[i] != nil {
				return errs[i]
			}
			for _, name := range slices.Sorted(slices.Values(children[i])) {
				if path := znode.Child(n.Path, name); isCopied(path, top) {
					queue = append(queue, path)
				}
			}
		}
	}
	return nil
}

func fetchZnode(conn *zk.Conn, path string) (n *znode.Node, children []string, err error) {
	data, stat, err := conn.Get(path)
	var acl []zk.ACL
	if err == nil && stat.EphemeralOwner == 0 {
		acl, _, err = conn.GetACL(path)
	}
	if err == nil && stat.NumChildren > 0 {
		children, _, err = conn.Children(path)
	}
	masked := slices.ContainsFunc(acl, func(a zk.ACL) bool { return a.Scheme == znode.ByPassword && strings.HasSuffix(a.ID, znode.Masked) })
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return nil, nil, ErrChanged
	case errors.Is(err, zk.ErrNoAuth) || masked:
		return nil, nil, fmt.Errorf("the znode %.60q %w", path, ErrUnreadable)
	case err != nil:
		return nil, nil, err
	}
	n = &znode.Node{
		Path: path, Data: data, Czxid: stat.Czxid, Mzxid: stat.Mzxid, Pzxid: stat.Pzxid, Ctime: stat.Ctime, Mtime: stat.Mtime,
		Owner: stat.EphemeralOwner, Version: stat.Version, Aversion: stat.Aversion,
		Created: int32(uint32(stat.Cversion+stat.NumChildren) / 2), // the next sequence number, which no request shows
		ACL: lists.Map(acl, func(a zk.ACL) zkwire.ACL {
			return zkwire.ACL{Perms: zkwire.Perms(a.Perms), ID: zkwire.ID{Scheme: a.Scheme, Name: a.ID}}
		}),
	}
	if why := n.Check(); why != nil && n.Owner == 0 {
		err = fmt.Errorf("the znode %.40q %w: it %w", path, ErrUnfit, why)
	}
	return n, children, err
}
