package zookeeper

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Limits of the four-letter commands that list sessions and paths.
const (
	maxListings      = 4 // that are being built or sent
	maxListingBytes  = 4 << 20
	maxListedWatches = 50_000
)

// listing is an answer of limited size.
type listing struct {
	text      []byte
	truncated bool
}

func (l *listing) printf(format string, args ...any) {
	if len(l.text) >= maxListingBytes {
		l.truncated = true
		return
	}
	l.text = fmt.Appendf(l.text, format, args...)
}

func (l *listing) String() string {
	if l.truncated {
		return string(l.text) + "(truncated)\n"
	}
	return string(l.text)
}

func (s *Server) connections() (all []zkserve.ConnInfo) {
	s.do(func(time.Time) { all = lists.Map(s.core.Conns(), (*zkserve.Conn).Info) })
	return all
}

// operationNames are ZooKeeper's abbreviations of the request types.
var operationNames = map[zkwire.Type]string{
	zkwire.Create: "CREA", zkwire.Create2: "CREA", zkwire.CreateContainer: "CREA", zkwire.Delete: "DELE", zkwire.Exists: "EXIS",
	zkwire.GetData: "GETD", zkwire.SetData: "SETD", zkwire.GetACL: "GETA", zkwire.SetACL: "SETA", zkwire.GetChildren: "GETC",
	zkwire.GetChildren2: "GETC", zkwire.Sync: "SYNC", zkwire.Ping: "PING", zkwire.Check: "CHEC", zkwire.Multi: "MULT", zkwire.MultiRead: "MLTR",
	zkwire.CheckWatches: "CHKW", zkwire.RemoveWatches: "REMW", zkwire.SetWatches: "SETW", zkwire.SetWatches2: "STW2", zkwire.AddWatch: "ADDW",
	zkwire.GetEphemerals: "GETE", zkwire.GetAllChildrenNumber: "GETACN", zkwire.WhoAmI: "HOMI",
}

// clients lists the connections for "stat", or with their sessions for "cons".
func (s *Server) clients(withSessions bool) string {
	var l listing
	for _, c := range s.connections() {
		l.printf(" /%s[1](queued=%d,recved=%d,sent=%d", c.Address, c.Queued, c.Received, c.Sent)
		if a := c.Activity; withSessions && c.Session != 0 {
			l.printf(",sid=%#x,lop=%s,est=%d,to=%d,lcxid=%#x,lzxid=%#x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d",
				c.Session, cmp.Or(operationNames[a.LastType], "NA"), c.Established.UnixMilli(), c.Timeout, a.LastXid, a.LastZxid,
				max(0, a.LastReply.UnixMilli()), a.LastLatency.Milliseconds(), a.Quickest.Milliseconds(), int(meanLatency(a.Stats)), a.Slowest.Milliseconds())
		}
		l.printf(")\n")
	}
	return l.String() + "\n"
}

// watches lists the paths of each session for "wchc", or the sessions of each path for "wchp".
func (s *Server) watches(byPath bool) string {
	var all []zkserve.WatchInfo
	var complete bool
	s.do(func(time.Time) { all, complete = s.core.Watches(maxListedWatches) })
	groups := map[string][]string{}
	for _, w := range all {
		heading, item := fmt.Sprintf("%#x", w.Session), strings.ReplaceAll(w.Path, "\n", " ")
		if byPath {
			heading, item = item, heading
		}
		groups[heading] = append(groups[heading], item)
	}
	l := listing{truncated: !complete}
	for _, heading := range mapkeys.Sorted(groups) {
		l.printf("%s\n", heading)
		for _, item := range slices.Sorted(slices.Values(groups[heading])) {
			l.printf("\t%s\n", item)
		}
	}
	return l.String() + "\n"
}

// dump lists the sessions as a ZooKeeper follower does, then their ephemeral znodes and this node's connections.
func (s *Server) dump(tree *znode.Tree) string {
	var l, ephemerals listing
	owners := 0
	l.printf("SessionTracker dump:\nGlobal Sessions(%d):\n", tree.SessionCount())
	for session := range tree.Sessions() {
		if l.printf("%#x\t%dms\n", session.ID, session.Timeout); ephemerals.truncated {
			continue
		}
		for i, path := range tree.Ephemerals(session.ID) {
			if i == 0 {
				owners++
				ephemerals.printf("%#x:\n", session.ID)
			}
			ephemerals.printf("\t%s\n", path)
		}
	}
	l.printf("ephemeral nodes dump:\nSessions with Ephemerals (%d):\n%s", owners, ephemerals.text)
	connections := s.connections()
	l.printf("Connections dump:\nConnections Sets (1)/(%d):\n", len(connections))
	for _, c := range connections {
		l.printf("\tip: /%s sessionId: %#x\n", c.Address, c.Session)
	}
	return l.String()
}
