package dashboard

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// downSince is when the outage of a row began, zero if nothing tells.
func downSince(st *api.Status, row resourceRow, events []history.Event) time.Time {
	if row.Word == nodeLost.Word {
		return unheardSince(st, row.Places[0].Node)
	}
	if at := unprovenSince(row.primitive, events); !at.IsZero() {
		return at
	}
	if at := endedAt(row.primitive, events); !at.IsZero() {
		return at
	}
	if at := row.blocked.Since; !at.IsZero() {
		return at
	}
	if !st.Cluster.Quorum { // a stop without quorum is not in the history yet
		return quorumLostAt(st)
	}
	return time.Time{}
}

// endedAt is when a primitive first failed, stopped or lost its node after it last came up. It is
// zero if the events do not reach back that far. Of a promotable one, only the promoted instance counts.
func endedAt(primitive string, events []history.Event) time.Time {
	its := func(e history.Event) bool {
		return e.Kind == history.Resource && state.BaseName(e.Resource) == primitive
	}
	up := -1
	for i, e := range events {
		promoted := up >= 0 && events[up].Task == policy.TaskPromote
		if its(e) && !e.Failed && (e.Task == policy.TaskPromote || begins(e) && !promoted) {
			up = i
		}
	}
	if up < 0 && len(events) == eventsRead {
		return time.Time{}
	}
	for _, e := range events[up+1:] {
		there := up >= 0 && e.Node == events[up].Node
		switch {
		case its(e) && (there || up < 0) && (e.Failed || e.Task == policy.TaskStop || e.Task == policy.TaskDemote):
			return e.At
		case there && e.Turn == history.Lost && !e.LastHeard.IsZero():
			return e.LastHeard
		case there && (e.Turn == history.Lost || e.Turn == history.Fenced || e.Turn == history.Rebooted):
			return e.At
		}
	}
	return time.Time{}
}

// unprovenSince is when a primitive began to fail, if restarts have followed after which its check
// did not pass. These end no outage. It is zero if there was no such restart.
func unprovenSince(primitive string, events []history.Event) time.Time {
	var since, started time.Time // started is zero once the check has spoken against that start
	unproven := false
	for _, e := range events {
		if e.Kind != history.Resource || state.BaseName(e.Resource) != primitive {
			continue
		}
		switch {
		case history.CheckNotPassed(e):
			since, started, unproven = cmp.Or(since, started, e.At), time.Time{}, true
			continue
		case !started.IsZero() || e.Task == policy.TaskMonitor && !e.Failed: // it has served
			since, started, unproven = time.Time{}, time.Time{}, false
		}
		if e.Failed {
			since = cmp.Or(since, e.At)
		} else if e.Task == policy.TaskStart {
			started = e.At
		}
	}
	if !unproven {
		return time.Time{}
	}
	return since
}

// unheardSince is when a node was declared lost, or before that, when it was last heard here.
func unheardSince(st *api.Status, node string) time.Time {
	for _, n := range st.Nodes {
		if n.Name == node && n.Phase == string(state.PhaseLost) && !n.Since.IsZero() {
			return n.Since
		}
	}
	if at := slices.IndexFunc(st.Cluster.Members, func(m api.Member) bool { return m.Name == node && m.State != "up" }); at >= 0 {
		return st.Cluster.Members[at].LastHeard
	}
	return time.Time{} // the status is older than the silence
}

// quorumLostAt is when the last of the missing voters fell silent, zero if this daemon has heard none of them.
func quorumLostAt(st *api.Status) time.Time {
	var at time.Time
	for _, m := range st.Cluster.Members {
		if m.Voter && m.State != "up" && m.LastHeard.After(at) {
			at = m.LastHeard
		}
	}
	return at
}
