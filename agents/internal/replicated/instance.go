package replicated

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// Instance is one node's part of a replicated database.
type Instance struct {
	Cluster  Cluster // nil where no daemon runs
	Node     string
	Name     string // of the resource, without the number of an instance
	Resource string // with that number
	Data     string // the data folder
	First    string // the parameter first
	Flaws    *Flaws
	Log      hclog.Logger

	HasData func(data string) bool     // whether a folder holds a database
	Primary func() (string, error)     // the node that the record names, "" without a record
	Known   func(system string) string // names the cluster's attribute which says that a database has had a primary
}

// HowToCopy tells an operator how to replace this node's data with a copy of the primary's.
func (i Instance) HowToCopy() string {
	return fmt.Sprintf("run 'crm db rebuild %s --resource %s'", i.Node, i.Name)
}

// WayOut adds to a failure what to do if the data is damaged. live is the other node whose primary
// answers at the moment, or "". Without one, this folder may hold the only copy of confirmed commits.
func (i Instance) WayOut(failure error, live string) error {
	if NoRoom(i.Data) != "" { // a copy would not fit either
		return failure
	}
	if live == "" {
		return fmt.Errorf("%w. Do not modify %s: it may hold the only copy of confirmed commits. After a failover, run crm resource cleanup %s; see \"Damaged data\"", failure, i.Data, i.Name)
	}
	return fmt.Errorf("%w. If the data is damaged, replace it with a new copy from the primary on %s; %s", failure, live, i.HowToCopy())
}

// Irreplaceable says why the data must not be replaced by a copy of the primary's, or is "".
func (i Instance) Irreplaceable(system, primary string) string {
	if MemberOf(i.Data) == system {
		return ""
	}
	return fmt.Sprintf("%s differs from the data on %s and was never replicated in this cluster, so it was not overwritten: to replace it with a copy, %s", i.Data, primary, i.HowToCopy())
}

// PrimaryScore is the promotion score of a primary; the templates know it by this value. A replica has 900 at most, and
// may get 1000 more where the address for readers is colocated against that for writers.
const PrimaryScore = "2000"

// Score tells the cluster how much this instance wants to be promoted; "" is not at all.
func (i Instance) Score(ctx context.Context, value string) error {
	return Mention(ctx, i.Cluster, i.Node, "master-"+i.Resource, value)
}

// Flag sets this node's attribute NAME-what to "yes", or removes it.
func (i Instance) Flag(ctx context.Context, what string, yes bool) error {
	return Mention(ctx, i.Cluster, i.Node, i.Name+"-"+what, map[bool]string{true: "yes"}[yes])
}

// Flagged says whether a node has the attribute NAME-what.
func (i Instance) Flagged(node, what string) bool {
	return i.Cluster.Attribute(node, i.Name+"-"+what) != ""
}

// Serves tells the cluster whether clients can read here: a started instance may still be waiting for its data.
func (i Instance) Serves(ctx context.Context, yes bool) error { return i.Flag(ctx, "serves", yes) }

// NoteHang ends a round of the watch. If that has used up all the time of ctx on the primary's node, the server
// hangs, and the cluster learns that clients can not read there. A replica's round may wait for other reasons.
func (i Instance) NoteHang(ctx context.Context) {
	if !times.Expired(ctx) {
		return
	}
	if primary, _ := i.Primary(); primary != i.Node {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = i.Serves(ctx, false) // the next round tells it
}

// Resign removes the promotion score of a demoted instance; the watch gives it a replica's score later. With a primary's
// score it would compete with its successor when a move ends. Without a majority the score stays, but nothing is
// promoted either.
func (i Instance) Resign(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := i.Score(ctx, ""); err != nil {
		i.Log.Debug("cannot clear the promotion score", "error", err)
	}
}

// LastPrimaryEmpty describes the last primary's node when its folder holds no database.
func (i Instance) LastPrimaryEmpty(record string) string {
	return fmt.Sprintf("%s holds no database, but the last primary was on this node: check the path and that its disk is mounted. Only %s", i.Data, IfRestored(record))
}

// Stalled tells the cluster why a primary takes no writes at all, or with "" that it does. That makes the cluster's
// health critical. The error is the monitor's result, nil without a reason.
func (i Instance) Stalled(ctx context.Context, why string) error {
	if i.Cluster != nil {
		brief, cancel := context.WithTimeout(ctx, time.Second) // the log may have no majority
		defer cancel()
		_ = i.Flag(brief, "stalled", why != "") // the next monitor tells it
	}
	if why == "" {
		return nil
	}
	return Says(agents.DegradedMaster, "%s", why)
}
