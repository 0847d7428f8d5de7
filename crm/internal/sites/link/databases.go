package link

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// discardAttribute is the cluster attribute that holds [postgres.Upstream.Discard].
const discardAttribute = "postgres-site:discard"

// Upstream tells the PostgreSQL agent with which site a database is replicated.
func (l *Link) Upstream(resource string) postgres.Upstream {
	managed := func() bool { return l.manages(resource) }
	if st := l.Node.State(); slices.Contains(st.SiteDatabases(), resource) {
		peer, drill := st.Config.Cluster.Site, st.SiteDrill().Detaches(resource)
		return postgres.Upstream{
			Site: peer.Name, Hosts: peer.Nodes, Follows: st.FollowsSite(resource), Managed: managed,
			Discard: st.Attributes[discardAttribute], Drill: drill, Entitled: drill || agreed(st) && st.Tickets[peer.Ticket].Usable(),
		}
	}
	return postgres.Upstream{Managed: managed}
}

// agreed is [protocol.Site.Agreed].
func agreed(st *state.State) bool {
	ticket := st.Tickets[st.SiteTicket()]
	return st.Site.Role == protocol.Primary && st.Site.Epoch == ticket.Epoch && ticket.Granted
}

// manages reports whether the cluster may restart this node's instance of a resource.
func (l *Link) manages(resource string) bool {
	d, err := l.Node.Decision(time.Now())
	return err == nil && slices.ContainsFunc(lookup.ByResource(d.Plan.Current)[resource], func(p policy.Placement) bool {
		return p.Node == l.Node.Self() && !p.Unmanaged
	})
}

// endOf is where a database's last primary was shut down in order, or nil.
func endOf(st *state.State, resource string) *apitypes.WALPosition {
	if rec, end := postgres.Demoted(st.Attributes, resource); end != 0 {
		return &apitypes.WALPosition{System: rec.System, Timeline: rec.Timeline, Offset: end}
	}
	return nil
}

// stepTo is the command that gives this site a new record, unless its record has changed since the view was taken.
func (v *view) stepTo(next protocol.Record) *state.SetSite {
	return &state.SetSite{Seen: v.Local.Revision, Record: next, Attributes: map[string]string{}, IfAttributes: map[string]string{}}
}

// next is the step that follows without an operator. overdue says that the sites have waited too long for each other.
func (v *view) next(overdue bool) *state.SetSite {
	step := v.stepTo(protocol.Next(v.Local.Site, v.Other.Site, v.work(overdue)))
	was, is := v.Local.Role, step.Record.Role
	step.Attributes[yieldAttribute] = ""
	if is == protocol.Primary {
		step.Attributes[discardAttribute] = ""
	} else if is == protocol.Standby && v.Other.Forced && v.Local.Epoch > 0 { // an operator has chosen the other site's data
		step.Attributes[discardAttribute] = fmt.Sprintf("takeover by site %s in epoch %d", v.Other.Name, v.Other.Epoch)
	}
	for name, db := range v.Local.Databases {
		switch {
		case was == protocol.Standby && is == protocol.Primary:
			first := slices.IndexFunc(db.Servers, func(s apitypes.SiteServer) bool { return v.caughtUp(name, s) })
			v.handOver(step, name, db.Servers[first].Replayed, 0)
		case is == protocol.Standby && !v.state.SiteDrill().Detaches(name):
			v.seal(step, name)
		}
	}
	return step
}

// upkeep is a step that leaves this site's record as it is, or nil. It does not need the other site.
func (v *view) upkeep() *state.SetSite {
	step := v.stepTo(v.Local.Record)
	v.advanceDrill(step)
	for _, name := range mapkeys.Sorted(v.Local.Databases) {
		streams := slices.ContainsFunc(v.Local.Databases[name].Servers, func(s apitypes.SiteServer) bool { return s.Streaming })
		if (v.Local.Epoch > 0 || streams) && v.state.FollowsSite(name) { // it may have been added or renamed since the role changed
			v.seal(step, name)
		}
	}
	maps.DeleteFunc(step.Attributes, func(name, value string) bool { return v.state.Attributes[name] == value })
	if len(step.Attributes) == 0 {
		return nil
	}
	return step
}

// seal replaces a database's record by one that names the other site as the primary.
//
// Invariant: such a record allows no promotion, and only a handover replaces it. The agent finds it by the identifier of
// the data, so it still applies if the site block or the constraint is removed, or the resource is renamed.
func (v *view) seal(step *state.SetSite, resource string) {
	old, _ := postgres.Demoted(v.state.Attributes, resource)
	theirs, _ := v.Other.Databases[resource].Newest()
	rec := postgres.Record{Primary: "site " + v.Other.Name, System: cmp.Or(theirs.System, old.System)}
	if mine, known := v.Local.Databases[resource].Newest(); known && rec.System == "" {
		rec.System = mine.System
	}
	maps.Copy(step.Attributes, rec.Attributes(resource))
}

// sealed reports whether a database's record, or the data of its most advanced server, is still that of a standby site.
func (v *view) sealed(attributes map[string]string, resource string) bool {
	if servers := v.Local.Databases[resource].Servers; len(servers) > 0 {
		if n := v.state.Nodes[servers[0].Node]; n != nil && n.Attributes[resource+"-"+postgres.SealedFlag] != "" {
			return true
		}
	}
	rec, _ := postgres.Demoted(attributes, resource)
	return rec.Handover == nil && rec.Primary == "site "+v.Other.Name
}

// work is the state of this site's part of a switchover.
func (v *view) work(overdue bool) protocol.Outcome {
	switch {
	case v.Local.Role == protocol.Releasing && len(v.Local.Active) == 0:
		if v.state.Attributes[yieldAttribute] != "" {
			return protocol.Abandoned
		}
		for _, db := range v.Local.Databases {
			if db.End == nil { // the primary crashed, so nothing can prove that the other site has all commits
				return protocol.Failed
			}
		}
		return protocol.Done
	case v.Local.Role != protocol.Standby || v.Other.Role != protocol.Released:
	case v.sameDatabases() && v.unpromotable(v.caughtUp) == "":
		return protocol.Done
	case overdue:
		return protocol.Failed
	}
	return protocol.Pending
}

func (v *view) sameDatabases() bool {
	return slices.Equal(mapkeys.Sorted(v.Local.Databases), mapkeys.Sorted(v.Other.Databases))
}

// keepsUp reports whether a replica streams, and its agent has found no obstacle such as a paused replay or a full disk.
func (v *view) keepsUp(resource string, s apitypes.SiteServer) bool {
	n := v.state.Nodes[s.Node]
	return s.Streaming && n != nil && n.Attributes[resource+"-hindered"] == ""
}

// caughtUp reports whether a server has replayed the shutdown checkpoint of the other site's primary.
func (v *view) caughtUp(resource string, s apitypes.SiteServer) bool {
	end, at := v.Other.Databases[resource].End, s.Replayed
	return end != nil && at.System == end.System && at.Timeline == end.Timeline && at.Offset > end.Offset
}

// unpromotable says why this site, given the ticket, would not promote an eligible server of each database, or is "".
func (v *view) unpromotable(eligible func(resource string, s apitypes.SiteServer) bool) string {
	return v.unpromotableIn(v.asPrimary(eligible), eligible)
}

// unpromotableIn is unpromotable for a supposed state.
func (v *view) unpromotableIn(st *state.State, eligible func(resource string, s apitypes.SiteServer) bool) string {
	placed := lookup.ByResource(v.world.Placement(st))
	for _, name := range mapkeys.Sorted(v.Local.Databases) {
		if !slices.ContainsFunc(v.Local.Databases[name].Servers, func(s apitypes.SiteServer) bool { return eligible(name, s) }) {
			return "no replica of " + name + " is ready"
		}
		if len(lookup.PromotedNodes(placed[name])) == 0 {
			return name + " would not be promoted because of maintenance, a standby or a constraint"
		}
	}
	return ""
}

// asPrimary is the state in which this site has the ticket, and the eligible servers have promotion scores.
func (v *view) asPrimary(eligible func(resource string, s apitypes.SiteServer) bool) *state.State {
	return v.after(v.stepTo(protocol.Record{Role: protocol.Primary}), eligible)
}

// after is the state after a step, in which the eligible servers have promotion scores.
func (v *view) after(step *state.SetSite, eligible func(resource string, s apitypes.SiteServer) bool) *state.State {
	supposed := []state.Command{{SetSite: step}}
	for name, db := range v.Local.Databases {
		for _, s := range db.Servers {
			if eligible(name, s) {
				supposed = append(supposed, state.Command{SetAttribute: &state.SetAttribute{Node: s.Node, Name: "master-" + name, Value: "800"}})
			}
		}
	}
	return v.world.With(v.state, supposed...)
}

// handOver replaces a database's record, so that only a replica that has reached a position can be promoted.
func (v *view) handOver(step *state.SetSite, resource string, at apitypes.WALPosition, skip uint64) {
	rec := postgres.Record{Primary: "site " + v.Other.Name, System: at.System, Timeline: at.Timeline, Handover: &postgres.Handover{Reach: at.Offset, Skip: skip}}
	maps.Copy(step.Attributes, rec.Attributes(resource))
}

// satisfies reports whether a server has the WAL that a record's handover requires, if there is one.
func satisfies(s apitypes.SiteServer, rec postgres.Record) bool {
	return rec.Handover == nil || s.Replayed.Timeline > rec.Timeline || s.Replayed.Timeline == rec.Timeline && s.Received >= rec.Handover.Reach
}

// stranded reports whether a database waits for its first primary at this site, and no running replica can become it.
func (v *view) stranded(resource string) bool {
	for _, op := range v.state.Pending {
		if op.Action.Task == policy.TaskPromote { // its server reports no progress meanwhile
			return false
		}
	}
	rec, _ := postgres.Demoted(v.state.Attributes, resource)
	servers := v.Local.Databases[resource].Servers
	if v.sealed(v.state.Attributes, resource) { // the ticket was granted manually
		return len(servers) > 0 && !v.state.FollowsSite(resource)
	}
	return len(servers) > 0 && !slices.ContainsFunc(servers, func(s apitypes.SiteServer) bool { return satisfies(s, rec) })
}
