package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Failover is what the cluster did about a node that was lost or fenced, or about a service that failed.
type Failover struct {
	Events  []history.Event
	Nodes   []string // that were lost or fenced
	Outages []Outage
}

// Outage is the time for which a service was away: from its node's last heartbeat, or from when its failure
// was noticed, until it was started or promoted.
type Outage struct {
	Service    string    // a group counts as one
	From, Back time.Time // Back is zero while it is down
}

// Failovers finds those among events, the oldest first. Today's resources tell what is a group and what a clone.
func Failovers(events []history.Event, resources []apitypes.Resource) (out []Failover) {
	episodes, _ := trace.Divide(events)
	var single map[string]string
	for i, ep := range episodes {
		if !slices.ContainsFunc(ep, func(e history.Event) bool { return e.Failed || takesNode(e) }) {
			continue
		}
		if single == nil {
			single = map[string]string{}
			addSingles(single, resources, "")
		}
		ep = withRecoveries(ep, episodes[i+1:], single)
		f := Failover{Events: ep, Outages: outages(ep, single)}
		for _, e := range ep {
			if takesNode(e) && !slices.Contains(f.Nodes, e.Node) {
				f.Nodes = append(f.Nodes, e.Node)
			}
		}
		if len(f.Nodes)+len(f.Outages) > 0 {
			out = append(out, f)
		}
	}
	return out
}

// withRecoveries moves those later episodes into a failover that bring one of its services back.
// However long the cluster is quiet, a failover is not over while a service is down.
func withRecoveries(ep trace.Episode, later []trace.Episode, single map[string]string) trace.Episode {
	awaited := awaitedTasks(ep, single)
	for i := 0; i < len(later) && len(awaited) > 0; i++ {
		if slices.ContainsFunc(later[i], func(e history.Event) bool { return e.Task != "" && awaited[state.BaseName(e.Resource)] == e.Task }) {
			ep, later[i] = slices.Concat(ep, later[i]), nil
			awaited = awaitedTasks(ep, single)
		}
	}
	return ep
}

// awaitedTasks returns the start or promotion that each lost or failed primitive still needs after some events.
func awaitedTasks(events []history.Event, single map[string]string) map[string]string {
	awaited, failed := map[string]string{}, map[string]bool{}
	for i, e := range events {
		for _, name := range struck(e, events[i+1:]) {
			if failed[name] = true; single[name] != "" {
				awaited[name] = policy.TaskStart
			} else if lostPrimary(e, name) {
				awaited[name] = policy.TaskPromote
			}
		}
		if name := state.BaseName(e.Resource); e.Task == policy.TaskDemote && failed[name] {
			awaited[name] = policy.TaskPromote
		} else if !e.Failed && awaited[name] == e.Task {
			delete(awaited, name)
		}
	}
	return awaited
}

func lostPrimary(e history.Event, name string) bool {
	return e.Turn == history.Lost && slices.Contains(strings.Fields(e.Promoted), name)
}

func takesNode(e history.Event) bool {
	return e.Turn == history.Lost || e.Kind == history.Fencing && e.Task != policy.TaskOn
}

// addSingles notes the service of each primitive that runs once. A fence device serves no client.
func addSingles(single map[string]string, resources []apitypes.Resource, group string) {
	for _, r := range resources {
		if r.Kind == policy.Group {
			addSingles(single, r.Children, r.ID)
		} else if r.Kind != policy.Clone && !strings.HasPrefix(r.Agent, "stonith:") {
			single[r.ID] = cmp.Or(group, r.ID)
		}
	}
}

// outages leaves a clone out unless an instance had to be promoted: its other instances go on.
func outages(events []history.Event, single map[string]string) (out []Outage) {
	for i, e := range events {
		for _, name := range struck(e, events[i+1:]) {
			service, once := single[name]
			o := Outage{Service: cmp.Or(service, name), From: cmp.Or(e.LastHeard, e.At)}
			if slices.ContainsFunc(out, func(known Outage) bool { return known.Service == o.Service }) {
				continue
			}
			if once {
				o.Back = restarted(events[i+1:], name, single)
			} else {
				o.Back = first(events[i+1:], name, policy.TaskPromote)
			}
			if !o.Back.IsZero() || once && e.Turn == history.Lost || lostPrimary(e, name) {
				out = append(out, o)
			}
		}
	}
	return out
}

// struck are the primitives that an event takes away. A failure after which nothing is stopped there, as
// that of a probe, takes none.
func struck(e history.Event, later []history.Event) []string {
	if e.Turn == history.Lost {
		return strings.Fields(e.Ran)
	}
	stops := func(x history.Event) bool {
		return x.Resource == e.Resource && x.Node == e.Node && (x.Task == policy.TaskStop || x.Task == policy.TaskDemote)
	}
	if e.Kind == history.Resource && e.Failed && e.Task == policy.TaskMonitor && slices.ContainsFunc(later, stops) {
		return []string{state.BaseName(e.Resource)}
	}
	return nil
}

// restarted is when a primitive and the other members of its group had started again. It is zero if one
// of them has only failed to.
func restarted(events []history.Event, name string, single map[string]string) time.Time {
	back, seen := first(events, name, policy.TaskStart), map[string]bool{name: true}
	for _, e := range events {
		if back.IsZero() || seen[e.Resource] || single[e.Resource] != single[name] || e.Task != policy.TaskStart {
			continue
		}
		seen[e.Resource] = true
		if at := first(events, e.Resource, policy.TaskStart); at.IsZero() || at.After(back) {
			back = at
		}
	}
	return back
}

// first is when a task first succeeded for a primitive, or zero.
func first(events []history.Event, name, task string) time.Time {
	for _, e := range events {
		if e.Kind == history.Resource && e.Task == task && !e.Failed && state.BaseName(e.Resource) == name {
			return e.At
		}
	}
	return time.Time{}
}

// Began is the last heartbeat of its lost node, or else the time of its first event.
func (f Failover) Began() time.Time {
	began := f.Events[0].At
	for _, e := range f.Events {
		if !e.LastHeard.IsZero() && e.LastHeard.Before(began) {
			began = e.LastHeard
		}
	}
	return began
}

// Headline is "db, db_ip were away for 4.1 s", with the longest of their times. Without an outage it is the cause.
func (f Failover) Headline() string {
	var away, down, parts []string
	var longest time.Duration
	for _, o := range f.Outages {
		if o.Back.IsZero() {
			down = append(down, o.Service)
		} else {
			away, longest = append(away, o.Service), max(longest, o.Back.Sub(o.From))
		}
	}
	if len(down) > 0 {
		parts = append(parts, plain.Few(down, 3)+" went down")
	}
	if len(away) > 0 {
		parts = append(parts, fmt.Sprintf("%s %s down for %s", plain.Few(away, 3), was(away), Seconds(longest)))
	}
	return cmp.Or(strings.Join(parts, "; "), f.Cause())
}

// Cause is "n2 was lost and fenced", or the failure with which it began.
func (f Failover) Cause() string {
	if len(f.Nodes) == 0 {
		return f.Events[max(slices.IndexFunc(f.Events, func(e history.Event) bool { return e.Failed }), 0)].What
	}
	all := func(turn history.Turn) bool {
		return !slices.ContainsFunc(f.Nodes, func(node string) bool {
			return !slices.ContainsFunc(f.Events, func(e history.Event) bool { return e.Node == node && e.Turn == turn })
		})
	}
	fate := "to be fenced"
	switch lost, fenced := all(history.Lost), all(history.Fenced); {
	case lost && fenced:
		fate = "lost and fenced"
	case lost:
		fate = "lost"
	case fenced:
		fate = "fenced"
	}
	return plain.Few(f.Nodes, 3) + " " + was(f.Nodes) + " " + fate
}

func was(names []string) string {
	if len(names) == 1 {
		return "was"
	}
	return "were"
}

// Seconds is "0.25 s", "4.1 s", "42 s" or "3 min 5 s". The clocks of two nodes differ, so it may be given less than nothing.
func Seconds(d time.Duration) string {
	switch s := max(d, 0).Seconds(); {
	case s < 0.995:
		return fmt.Sprintf("%.2f s", s)
	case s < 9.95:
		return fmt.Sprintf("%.1f s", s)
	case s < 120:
		return fmt.Sprintf("%.0f s", s)
	}
	return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
}
