package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxNotices are listed on the overview. The others are counted, and stand on the pages of their
// nodes and resources.
const maxNotices = 12

// notice is something that needs attention: what, since when, why, and what can be done.
type notice struct {
	Tone     tone
	Text     string
	Detail   string
	Since    time.Time
	Node     string
	Resource string
	Remedies []button
}

// noticesOf lists first what users feel, services that are down, then the findings of the status.
func noticesOf(st *api.Status, nodes []nodeCard, rows []resourceRow, events []history.Event) []notice {
	out := downNotices(st, rows, events)
	for _, n := range nodes {
		if n.Silent {
			out = append(out, notice{Tone: bad, Text: "node " + n.Name + " is silent", Node: n.Name, Detail: st.Node + " does not hear its heartbeats. If no node does, it is fenced."})
		}
	}
	for _, f := range st.Findings {
		out = append(out, noticeOf(st, f))
	}
	return out
}

// downNotices has one notice for each service that is down, about its first part that is.
func downNotices(st *api.Status, rows []resourceRow, events []history.Event) []notice {
	var out []notice
	for _, row := range rows {
		if !row.down || len(out) > 0 && out[len(out)-1].Resource == row.top {
			continue
		}
		n := notice{Tone: bad, Text: row.top + " is down", Resource: row.top, Since: stoppedAt(row.primitive, events), Detail: whyDown(st, row)}
		if row.Word == "Node lost" {
			n.Since = lostAt(st, row)
		}
		n.Remedies = []button{{Label: "Why, and what to do", Link: link("resource", "name", row.ID)}}
		out = append(out, n)
	}
	return out
}

func whyDown(st *api.Status, row resourceRow) string {
	switch {
	case row.Word == "Node lost":
		return row.ID + " was on " + row.Places[0].Node + ", which does not answer. It starts elsewhere only once that node is certainly off."
	case row.Note != "":
		return row.ID + ": " + row.Note
	case row.Word == "Not promoted":
		return "No instance of " + row.primitive + " is promoted."
	}
	var last *api.Failure
	for i, f := range st.Failures {
		if state.BaseName(f.Resource) == row.primitive && (last == nil || f.At.After(last.At)) {
			last = &st.Failures[i]
		}
	}
	if last != nil {
		return fmt.Sprintf("The %s of %s failed on %s: %s", last.Operation, row.primitive, last.Node, cmp.Or(last.Reason, last.Result))
	}
	if !st.Cluster.Quorum {
		return "Nothing starts without quorum."
	}
	return row.ID + " can run on no node."
}

// stoppedAt is the first failure or stop of a primitive after it last came up, zero if the
// events do not reach back that far.
func stoppedAt(primitive string, events []history.Event) time.Time {
	var at time.Time
	for _, e := range slices.Backward(events) {
		switch {
		case e.Kind != history.Resource || state.BaseName(e.Resource) != primitive:
		case e.Failed || e.Task == policy.TaskStop || e.Task == policy.TaskDemote:
			at = e.At
		case e.Task == policy.TaskStart || e.Task == policy.TaskPromote:
			return at
		}
	}
	if len(events) == eventsRead {
		return time.Time{}
	}
	return at
}

func lostAt(st *api.Status, row resourceRow) time.Time {
	for _, n := range st.Nodes {
		if n.Name == row.Places[0].Node && n.Phase == string(state.PhaseLost) {
			return n.Since
		}
	}
	return time.Time{}
}

func noticeOf(st *api.Status, f api.Finding) notice {
	n := notice{Tone: warning, Text: f.Text, Detail: f.Detail, Since: f.Since, Node: f.Node, Resource: state.BaseName(f.Resource)}
	if f.Critical {
		n.Tone = bad
	}
	switch {
	case f.Kind == api.FindingFailure:
		n.Remedies = []button{action{Do: "cleanup", Resource: n.Resource, Node: f.Node}.button()}
	case f.Kind == api.FindingStandby:
		n.Remedies = []button{action{Do: "node-online", Node: f.Node}.button()}
	case f.Kind == api.FindingMaintenance && f.Node != "":
		n.Remedies = []button{action{Do: "node-ready", Node: f.Node}.button()}
	case f.Kind == api.FindingMaintenance:
		n.Remedies = []button{action{Do: "cluster-ready"}.button()}
	case f.Kind == api.FindingOffline && !f.Since.IsZero():
		n.Detail = whyOffline(st, f)
	}
	if n.Resource != "" {
		n.Remedies = append(n.Remedies, button{Label: "Open " + n.Resource, Link: link("resource", "name", n.Resource)})
	} else if n.Node != "" {
		n.Remedies = append(n.Remedies, button{Label: "Open " + n.Node, Link: link("node", "name", n.Node)})
	}
	return n
}

func whyOffline(st *api.Status, f api.Finding) string {
	const back = " It joins again by itself once the machine is up and runs holdfast.service."
	for _, x := range st.FenceLog {
		if x.Target == f.Node && x.OK && f.Since.Sub(x.Ended).Abs() < time.Second {
			return "It was fenced (" + x.Action + "): " + x.Reason + "." + back
		}
	}
	return "It left the cluster in order." + back
}

// setting is what an operator has asked for, with the button that takes it back.
type setting struct {
	api.ManualRule
	Button *button // nil if only the command in Undo does it
}

func settingsOf(rules []api.ManualRule) []setting {
	var out []setting
	for _, m := range rules {
		s := setting{ManualRule: m}
		for _, a := range undoing(m) {
			if a.command() == m.Undo {
				b := a.button()
				s.Button = &b
			}
		}
		out = append(out, s)
	}
	return out
}

func undoing(m api.ManualRule) []action {
	return []action{
		{Do: "cluster-ready"},
		{Do: "node-online", Node: m.Object},
		{Do: "node-ready", Node: m.Object},
		{Do: "start", Resource: m.Object},
		{Do: "ready", Resource: m.Object},
		{Do: "manage", Resource: m.Object},
		{Do: "clear", Resource: m.Object},
		{Do: "clear", Resource: m.Object, Node: m.Node},
	}
}
