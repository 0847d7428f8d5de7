package dbhealth

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// The codes of databases.
const (
	NoTakeover    finding.Code = "no-takeover"
	DataDiffers   finding.Code = "data-differs"
	CannotKeep    finding.Code = "cannot-keep"
	PrimaryChosen finding.Code = "primary-chosen"
)

var Codes = []finding.Explanation{
	{Code: NoTakeover, Meaning: "No replica of a database is known to have all commits, so none is promoted if the primary is lost.", Remedy: "Fix the problem that the message reports for each replica. A replica that has just started needs a few seconds. If a standby site has newer data, run 'crm site takeover' there. Otherwise, if the last primary never comes back, run 'crm db promote NODE --accept-loss'."},
	{Code: DataDiffers, Meaning: "A node has writes that its primary lacks, and no failover of this cluster explains them. Its data was not overwritten, and it cannot take over.", Remedy: "Compare the nodes with 'crm db status'. To use the primary's data, run 'crm db rebuild NODE'. To use the node's data, run 'crm db promote NODE --accept-loss'."},
	{Code: CannotKeep, Meaning: "A node has writes that must be set aside before it can follow the primary, and that has failed. Its data was not overwritten.", Remedy: "Free disk space, or replace the directory DATA.discarded with a symbolic link to a larger file system. The agent then continues."},
	{Code: PrimaryChosen, Meaning: "An operator has chosen a database's primary with 'crm db promote' or 'crm db restore'. No other server starts until that node has been promoted.", Remedy: "Wait, or fix the problem that the status reports for that node. To choose another node, run 'crm db promote NODE --accept-loss'."},
	{Code: db.WritesDiscarded, Meaning: "After a rebuild, a forced promotion or a restore, the database may lack writes that a node has now. The files that contain them are not deleted.", Remedy: "If you need those writes, promote the node that has them instead, or read them later from the kept data that 'crm db status' lists."},
	{Code: db.OtherSiteNewer, Meaning: "The other site has newer data than every server at this site.", Remedy: "Run 'crm site takeover' at the other site."},
}

// Describe describes every instance of each replicated database. Only the primary of the record is
// believed about lags: another one that still runs has been replaced.
func Describe(b *report.Builder, node backend.Backend) {
	state.EachResource(b.Config, func(c *policy.Resource) {
		if !db.Replicated(c) || !lookup.Promotable(b.Config, c.ID) {
			return
		}
		views := lists.Map(b.Out.Nodes, func(n apitypes.Node) policy.NodeView { return n.NodeView })
		d := db.Scene{State: b.State, Config: b.Config, Nodes: views, Placed: b.Placed[c.ID], Quorum: b.Cluster.Quorum, Barred: b.Outlook.Barred}.Describe(c)
		lags := backend.LagsOf(node, c.ID, db.ReadReplication(b.State, c).Primary)
		for i := range d.Instances {
			in := &d.Instances[i]
			if lag, known := lags[in.Node]; known && in.Role != "" && in.Role != apitypes.Primary {
				in.Lag = &lag
			}
		}
		b.Out.Databases = append(b.Out.Databases, d)
	})
}

// DifferingData finds the nodes whose data is waiting for an operator's decision, and decisions that are not yet carried out.
func DifferingData(b *report.Builder) {
	for _, c := range db.WithRecords(b.Config) {
		for _, node := range mapkeys.Sorted(b.State.Nodes) {
			if held, is := db.HeldOn(b.State, c.ID, node); is && !slices.Contains(lookup.PromotedNodes(b.Placed[c.ID]), node) {
				b.Critical(DataDiffers, "%s: %s", c.ID, held.Describe(node)).About(c.ID, node).WithFix("crm db status " + c.ID)
			}
			if why := b.State.Nodes[node].Attributes[c.ID+datagate.UnkeptSuffix]; why != "" {
				b.Critical(CannotKeep, "%s: the data on %s cannot be set aside: %s", c.ID, node, why).About(c.ID, node)
			}
		}
		if node := db.Chosen(b.State, c); node != "" {
			b.Warn(PrimaryChosen, "%s is waiting for the promotion of %s, which an operator has chosen", c.ID, node).About(c.ID, node)
		}
	}
}

// Replication lists the databases that have a promoted instance, and finds those where no replica may take over.
func Replication(b *report.Builder) {
	state.EachResource(b.Config, func(c *policy.Resource) {
		if !db.KeepsRecord(c) || b.State.FollowsSite(c.ID) {
			return
		}
		r := db.ReadReplication(b.State, c)
		if db.AllUnfit(b.State, c.ID, r.Replicas) {
			r.Replicas, r.Synchronous = nil, false
		}
		if slices.Contains(lookup.PromotedNodes(b.Placed[c.ID]), r.Primary) {
			b.Out.Replication = append(b.Out.Replication, r)
		}
		if text := noTakeover(b, c, r); text != "" {
			b.Warn(NoTakeover, "%s", text).About(c.ID, "")
		}
	})
}

// noTakeover says why no replica of a database may take over and what to do, or is "".
func noTakeover(b *report.Builder, c *policy.Resource, r apitypes.Replication) string {
	roles, unmanaged, scored := map[string]policy.Role{}, map[string]bool{}, false
	for _, p := range b.Placed[c.ID] {
		if n := b.State.Nodes[p.Node]; n != nil && lookup.Active(p) {
			roles[p.Node], unmanaged[p.Node] = p.Role, p.Unmanaged
			scored = scored || p.Role == policy.RolePromoted || n.Attributes["master-"+c.ID] != ""
		}
	}
	switch {
	case r.Primary == "" || db.OfOtherSite(r) || db.Chosen(b.State, c) != "" || len(roles) == 0:
		return ""
	case roles[r.Primary] == "" && !scored:
		return fmt.Sprintf("%s has no primary, because the running replicas may be missing commits from %s: %s",
			c.ID, r.Primary, bringBack(b, c.ID, r.Primary))
	case len(b.State.Nodes) < 2:
		return ""
	case roles[r.Primary] == policy.RolePromoted && !unmanaged[r.Primary] && len(r.Replicas) > 0 && !slices.ContainsFunc(r.Replicas, func(node string) bool { return !unmanaged[node] }):
		return fmt.Sprintf("no replica of %s may take over from %s until the maintenance of %s has ended", c.ID, r.Primary, strings.Join(r.Replicas, " or "))
	case roles[r.Primary] != policy.RolePromoted || len(r.Replicas) > 0:
		return ""
	}
	var why []string
	for _, node := range mapkeys.Sorted(b.State.Nodes) {
		switch {
		case node == r.Primary:
		case roles[node] == "":
			why = append(why, "no replica runs on "+node+" ("+bringBack(b, c.ID, node)+")")
		case lookup.DegradedOn(b.State, c.ID, node) != "": // its own finding says why
			why = append(why, "the replica on "+node+" is not ready")
		case unmanaged[node]:
			why = append(why, "the replica on "+node+" is in maintenance, and is stopped or behind")
		default:
			why = append(why, "the replica on "+node+" has not caught up ("+db.CatchUpAdvice[c.Type]+")")
		}
	}
	return fmt.Sprintf("no replica of %s may take over from %s: %s", c.ID, r.Primary, strings.Join(why, "; "))
}

// bringBack says how a node gets its instance of a database again.
func bringBack(b *report.Builder, resource, node string) string {
	if n := b.State.Nodes[node]; n == nil || n.Phase != state.PhaseMember {
		return "bring " + node + " back"
	}
	if b.State.Settings.Nodes[node].Quarantine != "" {
		return "crm node online " + node + ", or wait: automatic standby ends when there has been no primary for 30 s"
	}
	if slices.ContainsFunc(b.Out.Nodes, func(n apitypes.Node) bool { return n.Name == node && n.Standby }) {
		return "crm node online " + node
	}
	return "see crm explain " + resource + " " + node
}
