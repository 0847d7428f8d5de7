package dashboard

import (
	"cmp"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

type treeView struct {
	apitypes.StoreTree
	Clients []clientRow
	MayRead bool
	Path    string
	Up      string    // the link to the parent
	Own     *znodeRow // nil: there is no such znode
	ACL     []zkwire.ACL
	Rows    []znodeRow
	Further string // the link to the next children
}

type clientRow struct {
	*znode.Session
	Name       string
	Begun      time.Time
	Lasts      time.Duration
	Ephemerals int
}

type znodeRow struct {
	zkwire.Stat
	excerpt
	Name, Link, Session string
	Bytes               int64
}

func sessionName(id int64) string { return fmt.Sprintf("%#x", id) }

func znodeRowOf(n *znode.Node) znodeRow {
	row := znodeRow{Stat: n.Stat(), excerpt: excerptOf(n.Data), Name: n.Name(), Link: link("znodes", "path", n.Path), Bytes: int64(len(n.Data))}
	if n.Owner != 0 {
		row.Session = sessionName(n.Owner)
	}
	return row
}

// znodesPage shows ZooKeeper's tree and sessions in this node's copy. Paths and data need the role all, as keys do.
func (d *Dashboard) znodesPage(r *http.Request, _ *frame) (*page, error) {
	figures, err := d.client.Store(r.Context())
	if err != nil {
		return nil, err
	}
	tree := d.store.Store().Tree
	v := &treeView{StoreTree: *cmp.Or(figures.Tree, &apitypes.StoreTree{}), MayRead: d.rights(r).Has(api.RoleAll), Path: cmp.Or(r.Form.Get("path"), znode.Root)}
	for s := range tree.Sessions() {
		if len(v.Clients) == storeRows {
			break
		}
		v.Clients = append(v.Clients, clientRow{s, sessionName(s.ID), time.UnixMilli(s.Since), time.Duration(s.Timeout) * time.Millisecond, len(tree.Ephemerals(s.ID))})
	}
	if n := tree.Get(v.Path); v.MayRead && n != nil {
		v.describe(tree, n, r.Form.Get("from"))
	}
	return &page{Title: "ZooKeeper", Section: "store", Template: "znodes", Data: v, Live: true}, nil
}

func (v *treeView) describe(tree *znode.Tree, n *znode.Node, from string) {
	if v.Own, v.ACL = new(znodeRowOf(n)), znode.Mask(n.ACL); n.Path != znode.Root {
		v.Up = link("znodes", "path", znode.Parent(n.Path))
	}
	for child := range tree.Children(n, from) {
		if len(v.Rows) == storeRows {
			v.Further = link("znodes", "path", n.Path, "from", child.Name())
			return
		}
		v.Rows = append(v.Rows, znodeRowOf(child))
	}
}
