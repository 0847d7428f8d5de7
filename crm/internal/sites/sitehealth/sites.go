package sitehealth

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Describe adds the latest observation of the sites. Without quorum, nothing keeps it current.
func Describe(b *report.Builder, node backend.Backend) {
	link := backend.ServicesOf(node).Sites
	if link == nil || b.State.SiteTicket() == "" || !b.Cluster.Quorum {
		return
	}
	if last := link.Last(); last != nil {
		b.Out.Sites = new(*last)
		b.Out.Sites.Local.Record, b.Out.Sites.Local.Revision = b.State.SiteRecord()
		b.Out.Sites.Local.Drill = b.State.SiteDrill().Phase
	}
}

// CheckSites finds a broken link, a missing or second primary site, a drill and a standby site that falls behind.
func CheckSites(b *report.Builder) {
	detachedDatabases(b)
	s := b.Out.Sites
	if s == nil {
		return
	}
	me, other, answers := s.Local, s.Other, s.Error == ""
	if !answers {
		b.Warn(protocol.Unreachable, "cannot query site %s: %s", other.Name, s.Error)
		other = apitypes.SiteReport{Site: protocol.Site{Name: other.Name}}
	}
	if other.CallerRole != "" {
		b.Warn(protocol.BroadCertificate, "this site's certificate has the role %s at site %s, and can stop any service there: replace it with one from 'crm access issue NAME --role site'", other.CallerRole, other.Name)
	}
	drill := drillAt(b, me) || drillAt(b, other)
	switch {
	case !drill && (hasRival(me) || hasRival(other)), (me.Writable() || me.Serving) && (other.Writable() || other.Serving):
		b.Critical(protocol.TwoPrimaries, "both site %s and site %s accept writes: stop the clients of one, and see 'crm explain %s'", me.Name, other.Name, protocol.TwoPrimaries)
	case !answers:
		if me.Role != protocol.Primary && me.Role != protocol.Standby {
			b.Critical(protocol.NoPrimary, "this site is %s, and promotes nothing until site %s answers: if that site is off, run 'crm site takeover'", me.Role, other.Name)
		}
	case newerAt(b, me, other) || newerAt(b, other, me):
	case me.Role != protocol.Primary && other.Role != protocol.Primary:
		b.Critical(protocol.NoPrimary, "site %s is %s and site %s is %s: if this persists, run 'crm site takeover' at the site with the current data", me.Name, me.Role, other.Name, other.Role)
	case !drill:
		for _, name := range mapkeys.Sorted(me.Databases) {
			if lag := s.Lag(name); lag == nil {
				b.Warn(protocol.NotReplicating, "the standby site is not streaming %s from a primary: see 'crm status' at both sites", name).About(name, "")
			} else if lag.Seconds > 60 {
				b.Warn(protocol.NotReplicating, "%s lags by %s at the standby site", name, lag).About(name, "")
			}
		}
	}
}

// drillAt reports a site's drill, if there is one.
func drillAt(b *report.Builder, site apitypes.SiteReport) bool {
	if site.Drill == protocol.DrillRunning {
		b.Warn(protocol.InDrill, "site %s is in a drill, and receives no commits; its writes will be discarded by 'crm site drill end' there", site.Name)
	} else if site.Drill != "" {
		b.Warn(protocol.InDrill, "the drill at site %s is ending: its servers are %s", site.Name, site.Drill)
	}
	return site.Drill != ""
}

// hasRival reports whether a primary at a site has found a server at the other site that accepts writes.
func hasRival(site apitypes.SiteReport) bool {
	for _, d := range site.Databases {
		if d.Primary().Rival != "" {
			return true
		}
	}
	return false
}

// newerAt reports the databases of which a standby site has newer data than a site that is waiting for an operator.
func newerAt(b *report.Builder, standby, other apitypes.SiteReport) (found bool) {
	waits := other.Vacant || other.Role == protocol.Unconfirmed || other.Role == protocol.Standby
	if standby.Role != protocol.Standby || !waits || other.Starting {
		return false
	}
	for _, name := range mapkeys.Sorted(standby.Databases) {
		stopped := other.Vacant && len(other.Databases[name].Servers) == 0 // perhaps on purpose
		if newer := standby.NewerThan(other, name); newer != "" && !stopped {
			found = true
			b.Critical(protocol.NewerData, "%s: to continue with that data, run 'crm site takeover' at site %s", newer, standby.Name).About(name, "")
		}
	}
	return found
}

// detachedDatabases finds the databases that have followed a site, and are no longer coordinated with it.
func detachedDatabases(b *report.Builder) {
	for _, c := range db.WithRecords(b.Config) {
		if primary := db.ReadReplication(b.State, c).Primary; strings.HasPrefix(primary, "site ") && !slices.Contains(b.State.SiteDatabases(), c.ID) {
			b.Critical(protocol.Followed, "%s has followed %s, and stays read-only: restore the site block and its ticket constraint", c.ID, primary).About(c.ID, "")
		}
	}
}
