package mariadb

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// The cluster, as this agent sees it.
type (
	Cluster = replicated.Cluster
	Node    = replicated.Node
)

// Record is what the cluster's log knows of a replicated database. See the package's
// documentation for the rules by which it is written.
type Record struct {
	Primary string   `json:"primary"`
	System  string   `json:"system"`          // the database's identifier
	With    []string `json:"with,omitempty"`  // the replicas' servers that may have confirmed commits: NODE/RUN
	Whole   bool     `json:"whole,omitempty"` // each acknowledged commit is on a replica in With
	Data    string   `json:"data,omitempty"`  // the primary's data folder, see identity
	End     string   `json:"end,omitempty"`   // the last GTIDs of a primary that was demoted in order
}

// identity tells a data folder from any copy of it.
func identity(s settings) string { return replicated.Identity(filepath.Join(s.data, "mysql")) }

// void says why the record's claim for the last primary no longer holds, or is "". Its folder may have been replaced by
// an old copy that lacks confirmed commits.
func (a *Agent) void(rec Record, op operation) string {
	if rec.Primary != op.Node {
		return ""
	}
	remedy := "was an older copy restored? Only " + replicated.IfRestored(op.s.recordName())
	if rec.Data != "" && rec.Data != identity(op.s) {
		return fmt.Sprintf("%s is not the directory that %s used when it was the primary: %s", op.s.data, op.Node, remedy)
	}
	ended, _ := parsePosition(rec.End) // the server has written it
	if mine := op.hold.view.applied.Load(); mine != nil && !mine.Covers(ended) {
		return fmt.Sprintf("the data on %s is older than position %s, which that node had reached as the primary: %s", op.Node, rec.End, remedy)
	}
	return ""
}

// recordEnd notes how far the log of a demoted primary goes. A snapshot that is rolled back keeps the
// folder's identity, and shows only by that.
func (a *Agent) recordEnd(ctx context.Context, op operation, c session) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the log may have no majority
	defer cancel()
	op.hold.view.applied.Store(nil) // that is from before its promotion
	rec, err := a.record(op.s)
	if err != nil || rec.Primary != op.Node {
		return err
	}
	if rec.End, err = c.value(ctx, "SELECT @@GLOBAL.gtid_current_pos"); err != nil {
		return err
	}
	return a.write(ctx, op.s, rec)
}

func (a *Agent) records(s settings) replicated.Records {
	return replicated.Records{Cluster: a.cfg.Cluster, Agent: "mariadb", Name: s.name, Data: s.data}
}

func (a *Agent) record(s settings) (Record, error) {
	rec, err := a.records(s).Load()
	return Record(rec), err
}

func (a *Agent) write(ctx context.Context, s settings, r Record) error {
	return a.records(s).Store(ctx, replicated.Record(r))
}

// recordName is the attribute that holds the record.
func (s settings) recordName() string { return "mariadb-" + s.name }
