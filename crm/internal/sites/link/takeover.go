package link

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// skippedTimelines exceeds the number of promotions that the other site is assumed to have made unnoticed.
const skippedTimelines = 32

// yieldAttribute is the cluster attribute of a site that releases the ticket for a takeover, not for a switchover.
const yieldAttribute = "postgres-site:yields"

// Takeover implements [backend.Sites].
//
// Invariant: the grant is conditional on the revision of the dry run. If the other site boots while the operator reads
// the plan, and asks whether it may resume, the takeover fails.
func (l *Link) Takeover(ctx context.Context, by string, req apitypes.TakeoverRequest, dry bool) (*apitypes.SiteChange, error) {
	writable := make(chan string, 1)
	go func() { writable <- l.remotePrimary(ctx) }()
	v, err := l.observe(ctx, apitypes.SiteQuestion{Acquiring: !dry})
	if err != nil {
		return nil, err
	}
	change := &apitypes.SiteChange{To: v.Local.Name, Revision: v.Local.Revision}
	change.Changed = v.Local.Role != protocol.Primary || slices.ContainsFunc(v.state.SiteDatabases(), v.stranded)
	if req.ConfirmOff != "" && req.ConfirmOff != v.Other.Name {
		return nil, refuse(protocol.NotConfirmedOff, "the other site is %s, not %.60q: nothing was done", v.Other.Name, req.ConfirmOff)
	}
	if !change.Changed {
		return change, nil
	}
	step, err := v.takeover(<-writable, change)
	if err == nil {
		err = v.warnOfData(req.Force, change)
	}
	switch {
	case err != nil || dry:
		return change, err
	case change.Silent != "" && req.ConfirmOff == "":
		return nil, refuse(protocol.NotConfirmedOff, "site %s does not answer: make sure that all its nodes are off, then pass --confirm-off %[1]s", change.Silent)
	case req.Revision != v.Local.Revision:
		return nil, apitypes.Errorf(apitypes.Stale, "the ticket has changed since the plan was made, so site %s may be running: check it, and try again", v.Other.Name)
	case v.silence == nil && v.Other.Vacant:
		if err := l.awaitYield(ctx, v); err != nil {
			return nil, err
		}
		return l.Takeover(ctx, by, req, dry)
	}
	defer l.hurry()
	return change, l.propose(ctx, by, step)
}

// awaitYield asks a vacant primary site to give up the ticket, and waits until it is a standby site.
func (l *Link) awaitYield(ctx context.Context, v *view) error {
	limit := time.After(offerLimit)
	for l.ask(ctx, v, apitypes.SiteQuestion{Yield: true}); v.silence != nil || v.Other.Role != protocol.Standby; l.ask(ctx, v, apitypes.SiteQuestion{}) {
		select {
		case <-time.After(quickPeriod):
		case <-ctx.Done():
			return ctx.Err()
		case <-limit:
			return refuse(protocol.OtherActive, "site %s has not given up ticket %s yet: see 'crm site status', and try again", v.Other.Name, v.Ticket)
		}
	}
	return nil
}

// yield is the step with which a vacant site begins to give up the ticket.
func (v *view) yield() *state.SetSite {
	step := v.stepTo(protocol.Record{Role: protocol.Releasing, Epoch: v.Local.Epoch})
	step.Attributes[yieldAttribute] = "yes"
	return step
}

// warnOfData refuses a takeover that continues with the wrong data, unless it is forced.
func (v *view) warnOfData(force bool, change *apitypes.SiteChange) error {
	for _, name := range mapkeys.Sorted(v.Local.Databases) {
		why := ""
		switch {
		case v.Local.Databases[name].Fork != nil:
			why = name + " may still have the writes of the drill, which would become production data"
		case v.silence != nil:
		case v.Newer(name) != "":
			why = v.Newer(name) + ": a takeover here discards that data"
		case (v.Other.Vacant || v.Other.Role == protocol.Unconfirmed) && len(v.Other.Databases[name].Servers) == 0:
			why = fmt.Sprintf("no server of %s runs at site %s, which may have newer data", name, v.Other.Name)
		}
		if why != "" && !force {
			return apitypes.Refuse(apitypes.Unsafe, finding.New(protocol.NewerData, finding.NeedsForce, "%s", why))
		} else if why != "" {
			change.Effects = append(change.Effects, "warning: "+why)
		}
	}
	return nil
}

// remotePrimary names a server at the other site that accepts writes, or is "". It works without that site's API.
func (l *Link) remotePrimary(ctx context.Context) string {
	st := l.Node.State()
	for _, name := range st.SiteDatabases() {
		if host := l.Postgres.PrimaryAmong(ctx, name, st.Config.Cluster.Site.Nodes); host != "" {
			return name + " on " + host
		}
	}
	return ""
}

// takeover returns the step of a takeover, and describes its effects in change.
func (v *view) takeover(writable string, change *apitypes.SiteChange) (*state.SetSite, error) {
	other := v.Other.Site
	if v.silence != nil {
		other, change.Silent = protocol.Site{}, v.Other.Name
		change.Effects = []string{fmt.Sprintf("site %s does not answer: %s", v.Other.Name, v.Error)}
	} else if v.Other.Vacant { // it yields before the step is written
		other.Role, other.Promoted, writable = protocol.Standby, false, ""
		change.Effects = []string{fmt.Sprintf("site %s cannot promote a database: it stops what depends on ticket %s, and becomes the standby site", other.Name, v.Ticket)}
	} else if other.Drill != "" {
		writable = ""
	}
	next, possible := protocol.TakeOver(v.Local.Site, other)
	switch {
	case v.Local.Drill == protocol.DrillRunning || v.Local.Drill == protocol.DrillDemoting:
		return nil, refuse(protocol.InDrill, "this site is in a drill: first run 'crm site drill end'")
	case !possible:
		return nil, refuse(protocol.OtherActive, "site %s holds ticket %s: use 'crm site switchover', or switch that site off", other.Name, v.Ticket)
	case writable != "":
		return nil, refuse(protocol.OtherActive, "site %s is not off: %s accepts writes", v.Other.Name, writable)
	case v.silence != nil && isRefusal(v.silence):
		return nil, refuse(protocol.OtherActive, "site %s is not off, and may hold the ticket: %s", v.Other.Name, v.Error)
	}
	step := v.stepTo(next)
	step.Attributes[state.DrillAttribute], step.Attributes[discardAttribute], step.Attributes[yieldAttribute] = "", "", ""
	for _, name := range mapkeys.Sorted(v.Local.Databases) {
		effect, err := v.takeDatabase(step, name)
		if err != nil {
			return nil, err
		}
		change.Effects = append(change.Effects, name+": "+effect)
	}
	eligible := func(name string, s apitypes.SiteServer) bool {
		rec, _ := postgres.Demoted(step.Attributes, name)
		return satisfies(s, rec)
	}
	if why := v.unpromotable(eligible); why != "" { // not a refusal, because the operator can also correct it afterwards
		change.Effects = append(change.Effects, "warning: "+why+": see 'crm status'")
	}
	return step, nil
}

// takeDatabase chooses the data with which a database continues, and says what may be lost.
func (v *view) takeDatabase(step *state.SetSite, name string) (effect string, err error) {
	db, skip := v.Local.Databases[name], v.skip()
	switch {
	case v.stranded(name):
		record := postgres.RecordAttribute(name)
		step.IfAttributes[record] = v.state.Attributes[record] // the missing replica may only be slow to answer

		if rec, _ := postgres.Demoted(v.state.Attributes, name); rec.Handover != nil && rec.Handover.Skip > 0 { // the lost replica may have begun that timeline
			skip = rec.Handover.Skip + 2*skippedTimelines
		}
	case v.silence == nil && v.Newer(name) != "" && len(db.Servers) > 0: // the other site's timelines must not be used again
		mine, _ := db.Newest()
		theirs, _ := v.Other.Databases[name].Newest()
		v.handOver(step, name, db.Servers[0].Replayed, skip+theirs.Timeline-mine.Timeline)
		return "continues with the older data on " + db.Servers[0].Node, nil
	case !v.state.FollowsSite(name):
		if v.Local.Role == protocol.Released && db.End != nil {
			v.handOver(step, name, *db.End, skip)
		}
		return fmt.Sprintf("resumes with this site's data; if site %s has had a primary in the meantime, its commits are lost", v.Other.Name), nil
	case len(db.Servers) == 0:
		return "", refuse(protocol.NotReady, "no server of %s is running with data at this site: see 'crm status'", name)
	case v.Local.Epoch == 0 && v.Other.Epoch == 0 && v.silence == nil && !v.sealed(v.state.Attributes, name): // the agent chooses the first primary as in any cluster
		return "this site's data will be replicated to site " + v.Other.Name, nil
	}
	best := db.Servers[0]
	v.handOver(step, name, best.Replayed, skip)
	return v.loss(name, best), nil
}

// skip is the number of timelines that this site leaves unused. Both sites may take over from the same timeline.
func (v *view) skip() uint64 {
	if v.Local.Name > v.Other.Name {
		return 2 * skippedTimelines
	}
	return skippedTimelines
}

// loss describes what the best replica may lack.
func (v *view) loss(name string, best apitypes.SiteServer) string {
	text := "commits that have not reached " + best.Node + " are lost"
	if !best.LastCommit.IsZero() {
		text = "commits after " + best.LastCommit.Format(time.DateTime+" MST") + " may be lost"
	}
	theirs := v.Other.Databases[name].Servers
	if len(theirs) == 0 {
		return text + "; the amount is unknown"
	}
	if newer := v.Local.NewerThan(v.Other, name); newer != "" && v.silence == nil {
		return newer + "; only commits that no running server has are lost"
	}
	if a, b := best.Replayed, theirs[0].Replayed; a.System != b.System || a.Timeline != b.Timeline {
		return fmt.Sprintf("an unknown amount is lost, because %s was not on the timeline of site %s", best.Node, v.Other.Name)
	}
	missing := theirs[0].Received - min(theirs[0].Received, best.Received)
	return fmt.Sprintf("%s: %d bytes of known WAL, and whatever site %s wrote since it last answered %s ago", text, missing, v.Other.Name, time.Since(v.Heard).Round(time.Second))
}
