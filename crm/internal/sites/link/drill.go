package link

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// drillFormat is the log format from which every node keeps the addresses stopped during a drill.
const drillFormat = 11

// Drill implements [backend.Sites].
func (l *Link) Drill(ctx context.Context, by string, req apitypes.DrillRequest, dry bool) (*apitypes.DrillChange, error) {
	v, err := l.local(ctx)
	if err != nil {
		return nil, err
	}
	change, plan := &apitypes.DrillChange{Site: v.Local.Name}, v.endDrill
	if !req.End {
		l.ask(ctx, v, apitypes.SiteQuestion{})
		plan = v.startDrill
	}
	step, err := plan(change)
	if change.Changed = step != nil; step == nil || dry {
		return change, err
	}
	defer l.hurry()
	return change, l.propose(ctx, by, step)
}

// startDrill returns the step that promotes the databases without the ticket, or nil if a drill is running.
//
// Invariant: a drill writes only to data that the primary site has too.
func (v *view) startDrill(change *apitypes.DrillChange) (*state.SetSite, error) {
	switch me, other := v.Local, v.Other; {
	case me.Drill == protocol.DrillRunning:
		return nil, nil
	case me.Drill != "":
		return nil, refuse(protocol.InDrill, "the last drill is still ending: see 'crm site status'")
	case me.Role != protocol.Standby:
		return nil, refuse(protocol.NotReady, "site %s is %s: run a drill at the standby site", me.Name, me.Role)
	case len(me.Databases) == 0:
		return nil, refuse(protocol.NotReady, "no database depends on ticket %s", v.Ticket)
	case v.world.Cluster.Format < drillFormat:
		return nil, refuse(protocol.NotReady, "not every node runs a version that supports drills: upgrade the others")
	case v.silence != nil:
		return nil, refuse(protocol.NotReady, "cannot query site %s: %s", other.Name, v.Error)
	}
	step, drill := v.stepTo(v.Local.Record), protocol.Drill{Phase: protocol.DrillRunning, Forks: map[string]protocol.Fork{}}
	for _, name := range mapkeys.Sorted(v.Local.Databases) {
		servers := v.Local.Databases[name].Servers
		if v.Other.Role != protocol.Primary || v.Lag(name) == nil || len(servers) == 0 || !v.streams(name, servers[0]) {
			return nil, refuse(protocol.NotReady, "site %s is not streaming %s from a primary: see 'crm status' at both sites", v.Local.Name, name)
		}
		drill.Forks[name] = protocol.Fork(servers[0].Replayed)
		v.handOver(step, name, servers[0].Replayed, v.skip())
		change.Effects = append(change.Effects, fmt.Sprintf("%s is promoted, and receives no commits from site %s until the drill ends", name, v.Other.Name))
	}
	setDrill(step, drill)
	during := v.after(step, v.keepsUp)
	if why := v.unpromotableIn(during, v.keepsUp); why != "" {
		return nil, refuse(protocol.NotReady, "%s", why)
	}
	before := v.stopped(v.state)
	for _, name := range v.stopped(during) {
		if !slices.Contains(before, name) {
			change.Effects = append(change.Effects, name+" stops")
		}
	}
	return step, nil
}

// endDrill returns the step that demotes the databases, or nil if no drill is running.
func (v *view) endDrill(change *apitypes.DrillChange) (*state.SetSite, error) {
	if v.Local.Role == protocol.Primary {
		return nil, refuse(protocol.NotReady, "site %s is the primary site: end a drill at the standby site", v.Local.Name)
	}
	step, drill := v.stepTo(v.Local.Record), v.state.SiteDrill()
	if drill.Phase != protocol.DrillRunning {
		return nil, nil
	}
	for _, name := range mapkeys.Sorted(drill.Forks) {
		change.Effects = append(change.Effects, name+" is demoted, and the writes of the drill are discarded")
	}
	drill.Phase = protocol.DrillDemoting
	setDrill(step, drill)
	return step, nil
}

// advanceDrill adds the next phase of an ending drill to a step, if the present phase is complete.
func (v *view) advanceDrill(step *state.SetSite) {
	drill := v.state.SiteDrill()
	switch databases := mapkeys.Sorted(drill.Forks); {
	case drill.Phase == protocol.DrillDemoting && !v.Local.Promoted && len(v.Local.Active) == 0:
		drill.Phase = protocol.DrillRewinding
		setDrill(step, drill)
		step.Attributes[discardAttribute] = fmt.Sprintf("drill at site %s, revision %d", v.Local.Name, v.Local.Revision)
		for _, name := range databases {
			v.seal(step, name)
		}
	case drill.Phase == protocol.DrillRewinding && v.silence == nil && !v.Local.Starting && !slices.ContainsFunc(databases, v.astray):
		step.Attributes[state.DrillAttribute] = ""
	}
}

// astray reports whether a database has no server, or one that does not follow the other site's primary.
func (v *view) astray(resource string) bool {
	db, configured := v.Local.Databases[resource]
	return configured && (len(db.Servers) == 0 || slices.ContainsFunc(db.Servers, func(s apitypes.SiteServer) bool { return !v.streams(resource, s) }))
}

// streams reports whether a server receives WAL on the timeline of the other site's primary.
func (v *view) streams(resource string, s apitypes.SiteServer) bool {
	return s.Streaming && s.Replayed.Timeline == v.Other.Databases[resource].Primary().Replayed.Timeline
}

func setDrill(step *state.SetSite, drill protocol.Drill) {
	text, _ := json.Marshal(drill) // only strings and numbers
	step.Attributes[state.DrillAttribute] = string(text)
}
