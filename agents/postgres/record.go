package postgres

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// The cluster, as this agent sees it.
type (
	Cluster = replicated.Cluster
	Node    = replicated.Node
)

// Record is what the cluster's log knows of a replicated database. See the package's
// documentation for the rule by which it is written.
type Record struct {
	Primary  string   `json:"primary"`
	May      []string `json:"may,omitempty"`    // other nodes that may become primary; the best is first
	System   string   `json:"system,omitempty"` // the database's identifier
	Timeline uint64   `json:"timeline,omitempty"`
	End      string   `json:"end,omitempty"`  // where the log of a primary ended that was demoted in order
	Data     string   `json:"data,omitempty"` // the primary's data folder, see identity

	Folders map[string]string `json:"folders,omitempty"` // the data folders of the nodes in May

	Reached   string        `json:"reached,omitempty"` // a position that the primary and all nodes in May have flushed
	Failovers []failover    `json:"failovers,omitempty"`
	Archive   *archiveState `json:"archive,omitempty"` // nil unless the primary archives

	Handover *Handover `json:"handover,omitempty"` // set if Primary is another site, which this one succeeds
	standby  bool      // Primary is another site, which this one follows
}

// allows says whether a node may become primary.
func (r Record) allows(node string) bool {
	return r.Primary == node || slices.Contains(r.May, node) || r.Handover != nil
}

// switching reports whether a switchover waits for its first primary. Until then the replicas keep streaming from the
// other site, because the only one that has caught up may be lost.
func (r Record) switching() bool { return r.Handover != nil && r.Handover.Skip == 0 }

// admit adds a replica to those that may become primary.
func (r *Record) admit(one replica) {
	r.May = append(r.May, one.name)
	if one.folder == "" { // its agent is older
		return
	}
	if r.Folders == nil {
		r.Folders = map[string]string{}
	}
	r.Folders[one.name] = one.folder
}

// admitsAs says whether two records name the same replicas, with the same folders.
func (r Record) admitsAs(other Record) bool {
	return slices.Equal(r.May, other.May) && maps.Equal(r.Folders, other.Folders)
}

// A record is named after its resource. A renamed resource keeps its database, so the log also stores the name under
// which each database ran last.

// record is the last one of the database.
func (a *Agent) record(s settings) (Record, error) {
	if up := a.upstream(s.name); up.Follows {
		return Record{Primary: "site " + up.Site, standby: true}, nil
	}
	name := s.name
	if system := a.holds.Of(name).system.Load(); system != nil {
		name = cmp.Or(a.cfg.Cluster.Attribute("", lastName(*system)), name)
	}
	return replicated.Recall(a.cfg.Cluster, "postgres-"+name, func(r Record) string { return r.Primary })
}

// lastName is the cluster's attribute with the last name of a database.
func lastName(system string) string { return "postgres-system-" + system }

func (a *Agent) write(ctx context.Context, s settings, r Record) error {
	if err := replicated.Write(ctx, a.cfg.Cluster, s.recordName(), r); err != nil {
		return err
	}
	a.holds.Of(s.name).recorded.Store(time.Now().UnixNano())
	return replicated.Mention(ctx, a.cfg.Cluster, "", lastName(r.System), s.name)
}

// node finds a member by its name.
func (a *Agent) node(name string) (Node, bool) { return replicated.Find(a.cfg.Cluster, name) }

// recordName is the attribute to which the record is written.
func (s settings) recordName() string { return "postgres-" + s.name }
