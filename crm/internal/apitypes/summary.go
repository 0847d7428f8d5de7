package apitypes

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// View is the status as the text display takes it.
func (st *Status) View() render.View {
	v := render.View{Config: st.Shape, Placement: st.Placement, Agents: map[string]string{}}
	v.Summary = &render.Summary{
		Cluster: st.Cluster.Name, DC: st.Cluster.Leader, Version: st.Version, Quorum: st.Cluster.Quorum,
		LastUpdated: st.Time, LastChange: st.Config.At, ChangedBy: st.Config.Author,
		Maintenance: st.Options.Maintenance, StopAll: st.Options.StopAll, NoFencing: !st.Options.Fencing,
	}
	for _, n := range st.Nodes {
		v.Nodes = append(v.Nodes, n.NodeView)
	}
	for _, f := range st.Failures {
		v.Failures = append(v.Failures, render.Failure{
			Resource: f.Resource, Operation: f.Operation, IntervalMS: f.Interval, Node: f.Node, RC: f.RC, Status: f.Status,
			CallID: f.CallID, Reason: f.Reason, LastChange: f.At, QueueMS: f.QueueMS, ExecMS: f.ExecMS,
		})
	}
	for _, f := range st.Fencing {
		v.Fencing = append(v.Fencing, render.FenceEvent{
			Action: f.Action, Target: f.Target, Outcome: render.FencePending, Delegate: f.Executor, Client: f.Requested, Reason: f.Reason,
		})
	}
	for _, f := range st.FenceLog {
		e := render.FenceEvent{
			Action: f.Action, Target: f.Target, Outcome: render.FenceSucceeded, Delegate: f.Executor, Client: f.Requested, Completed: f.Ended,
		}
		if !f.OK {
			e.Outcome, e.Reason = render.FenceFailed, f.Error
		} else if f.ByBoot() {
			e.Reason = "it has rebooted; no fence device confirmed the fencing"
		}
		v.Fencing = append(v.Fencing, e)
	}
	for _, r := range st.Resources {
		if r.Orphaned {
			v.Agents[r.ID] = r.Agent
		}
	}
	return v
}

// simpleLimit is the length of what a simple status says, in bytes. NRPE version 2 carries 1024
// bytes of a check's output, and Nagios plugins are asked to keep their first line short.
const simpleLimit = 900

// first joins as many of a list as there is room for, and counts the others. The first one is
// always told, and cut where it is too long by itself.
func first(list []string, limit int) string {
	text := list[0]
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + "…"
	}
	for i, s := range list[1:] {
		if len(text)+len("; ")+len(s) > limit {
			return fmt.Sprintf("%s; and %d more: see 'crm status'", text, len(list)-1-i)
		}
		text += "; " + s
	}
	return text
}

// Simple is the one line that monitoring systems read.
func (st *Status) Simple() string {
	if len(st.Reasons) > 0 {
		return "CLUSTER " + string(st.Health) + ": " + first(st.Reasons, simpleLimit)
	}
	online, up, starting := 0, 0, 0
	for _, n := range st.Nodes {
		if n.Online {
			online++
		}
	}
	for _, p := range st.Placement {
		switch {
		case lookup.Running(p):
			up++
		case lookup.Active(p):
			starting++
		}
	}
	text := fmt.Sprintf("CLUSTER OK: %s online, %s running", plain.Count(online, "node"), plain.Count(up, "resource instance"))
	if starting > 0 {
		text += fmt.Sprintf(", %d starting", starting)
	}
	return text
}
