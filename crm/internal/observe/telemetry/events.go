package telemetry

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	// maxOpenEvents limits the events that are searched for failovers.
	maxOpenEvents = 5000
	// settleTime is how long after its last event a failover is counted in a cluster that is never idle.
	settleTime = 5 * time.Minute
)

// countEvents counts the fencings and operations since the last scrape.
func (r *Registry) countEvents() error {
	end := r.history.End().Index
	events, err := r.history.AfterIndex(r.index, r.started)
	if err != nil {
		return err
	}
	r.index = max(r.index, end)
	for _, e := range events {
		r.index = max(r.index, e.Index)
		took := time.Duration(e.TookMS) * time.Millisecond
		switch {
		case e.At.Before(r.started): // replayed from the log
			continue
		case e.Kind == history.Fencing && e.Task != policy.TaskOn && (e.Failed || e.Turn == history.Fenced):
			r.fencings.observe(took, result(e.Failed))
		case e.Kind == history.Resource && e.Task == policy.TaskMonitor && e.Failed,
			e.Kind == history.Resource && e.Task != policy.TaskMonitor && !e.Ordered.IsZero():
			r.operations.observe(took, e.Task, result(e.Failed))
		}
		if e.Failed || len(r.open) > 0 { // every failover starts with a failure
			r.open = append(r.open, e)
		}
	}
	if extra := len(r.open) - maxOpenEvents; extra > 0 {
		r.open = slices.Clone(r.open[extra:])
	}
	return nil
}

// countFailovers counts each service that has recovered, with the downtime that the timeline shows.
// It waits for the cluster to be idle, because a group is down until its last member has started.
func (r *Registry) countFailovers(st *apitypes.Status) {
	idle := len(st.Pending)+len(st.Next)+len(st.Fencing) == 0 && st.Index >= r.index
	finished := map[history.Cursor]bool{}
	for _, f := range timeline.Failovers(r.open, st.Resources) {
		if !idle && st.Time.Sub(f.Events[len(f.Events)-1].At) < settleTime {
			continue
		}
		cause, complete := "resource", true
		if len(f.Nodes) > 0 {
			cause = "node"
		}
		for _, o := range f.Outages {
			if o.Back.IsZero() {
				complete = false
			} else if o.From.After(r.recovered[o.Service]) {
				r.recovered[o.Service] = o.From
				r.failovers.observe(o.Back.Sub(o.From), cause)
			}
		}
		for _, e := range f.Events {
			finished[e.Cursor()] = complete
		}
	}
	r.open = slices.DeleteFunc(r.open, func(e history.Event) bool { return finished[e.Cursor()] })
}
