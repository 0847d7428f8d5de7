package apitypes

import "github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"

// StoreTree is what ZooKeeper's clients have in the store.
type StoreTree struct {
	Zxid        int64 `json:"zxid"`
	Znodes      int   `json:"znodes"`
	Ephemerals  int   `json:"ephemerals"` // those of them that belong to a session
	Bytes       int64 `json:"bytes"`
	Sessions    int   `json:"sessions"`
	Connections int   `json:"connections"` // on this node
	Watches     int   `json:"watches"`     // the same
}

// Znode is one node of that tree.
type Znode struct {
	Path      string       `json:"path"`
	Data      []byte       `json:"data"` // null differs from empty
	ACL       []zkwire.ACL `json:"acl"`  // without the hashes of passwords
	Stat      zkwire.Stat  `json:"stat"`
	Container bool         `json:"container,omitempty"`
	Below     []string     `json:"below,omitempty"` // paths, if they were asked for
}

// ZnodeDeletion asks for a znode to go, whatever its ACL.
type ZnodeDeletion struct {
	Path      string `json:"path"`
	Recursive bool   `json:"recursive,omitempty"`
}

// ZnodesDeleted is the answer.
type ZnodesDeleted struct {
	Zxid    int64 `json:"zxid"`
	Deleted int   `json:"deleted"`
}

// ZnodeACL replaces the ACL of a znode. Each entry has the form SCHEME:ID:PERMISSIONS.
type ZnodeACL struct {
	Path      string   `json:"path"`
	ACL       []string `json:"acl"`
	Recursive bool     `json:"recursive,omitempty"`
}

// ZnodesChanged is the answer.
type ZnodesChanged struct {
	Zxid    int64 `json:"zxid"`
	Changed int   `json:"changed"`
}

func (m *exposition) tree(t *StoreTree) {
	if t == nil {
		return
	}
	m.family("zookeeper_zxid", "Latest ZooKeeper transaction ID (zxid). Increases with each change.")(float64(t.Zxid))
	m.family("zookeeper_znodes", "Znodes created by clients.")(float64(t.Znodes))
	m.family("zookeeper_bytes", "The part of holdfast_store_bytes used by znodes.")(float64(t.Bytes))
	m.family("zookeeper_sessions", "Sessions of ZooKeeper's clients.")(float64(t.Sessions))
	m.family("zookeeper_connections", "ZooKeeper client connections to this node.")(float64(t.Connections))
	m.family("zookeeper_watches", "ZooKeeper watches on this node.")(float64(t.Watches))
}
