package dashboard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxNotices are listed on the overview. The others are counted, and stand on the pages of their
// nodes and resources.
const maxNotices = 12

// notice is a finding of the status with its buttons, or the outage of a service with the finding that causes it.
type notice struct {
	Code     finding.Code // "" if only the heartbeats tell
	Tone     tone
	Text     string
	Detail   string
	Advice   string
	Since    time.Time
	Past     bool   // it happened at Since, and does not last
	Head     string // of a warning: what the head says in place of "No service is down"
	Node     string
	Resource string
	Remedies []button
	Effects  []notice // of which it is the cause
	More     int      // effects that are not listed

	waitsFor string // the node whose fencing would end an outage
}

// noticesOf lists first the services that are down, then the silent nodes, then the findings of the status.
// A resource has one notice, however many failures it has.
func noticesOf(st *api.Status, nodes []nodeCard, rows []resourceRow, events []history.Event) []notice {
	failures := map[string][]api.Finding{}
	for _, f := range st.Findings {
		if f.Code == health.OperationFailed {
			failures[state.BaseName(f.Resource)] = append(failures[state.BaseName(f.Resource)], f)
		}
	}
	out, byPrimitive := outages(st, rows, failures, events), map[string]resourceRow{}
	for _, row := range rows {
		byPrimitive[row.primitive] = row
	}
	for _, n := range nodes {
		if n.Silent && st.Cluster.Quorum {
			silent := notice{Tone: bad, Text: "node " + n.Name + " is silent", Node: n.Name, Since: unheardSince(st, n.Name)}
			silent.Detail = st.Node + " receives no heartbeats from this node. If no other member receives its heartbeats either, the node will be fenced."
			out = append(out, silent.inMaintenance(st))
		}
	}
	for _, f := range st.Findings {
		switch name := state.BaseName(f.Resource); {
		case byPrimitive[name].down && (f.Code == health.Blocked || slices.Contains(conditions, f.Code)): // its outage tells
		case (f.Code == health.NodeUnclean || f.Code == health.Blocked && name == "") && fencingFails(st, f.Node) && !st.Options.Maintenance:
		case f.Code != health.OperationFailed:
			out = append(out, noticeOf(st, f))
		case failures[name] != nil && byPrimitive[name].badge != noServer: // NoGoodServer tells what that agent reports
			out = append(out, failureNotice(name, failures[name]).counted(st))
			delete(failures, name)
		}
	}
	rank := map[tone]int{warning: 1}
	slices.SortStableFunc(out, func(a, b notice) int { return rank[a.Tone] - rank[b.Tone] })
	return out
}

// fencingFails reports whether a node has the notice of a failed fencing, which stands for the others about it.
func fencingFails(st *api.Status, node string) bool {
	return slices.ContainsFunc(st.Fencing, func(x api.Fencing) bool { return x.Target == node && x.LastError != "" })
}

// remedies has the action that ends a finding, by its code. The finding's subject is the action's.
var remedies = map[finding.Code]string{
	health.NodeStandby:         "node-online",
	health.StandbyAfterFailure: "cleanup",
	decide.Flaps:               "cleanup",
	health.NodeMaintenance:     "node-ready",
	health.ResourceMaintenance: "ready",
	health.ClusterMaintenance:  "cluster-ready",
}

func noticeOf(st *api.Status, f api.Finding) notice {
	n := notice{Code: f.Code, Tone: warning, Text: f.Text, Detail: f.Detail, Since: f.Since, Node: f.Node, Resource: state.BaseName(f.Resource)}
	if f.Critical {
		n.Tone = bad
	}
	if do := remedies[f.Code]; do != "" {
		n.Remedies = []button{action{Do: do, Resource: n.Resource, Node: f.Node}.button()}
	}
	switch f.Code {
	case health.NodeUnclean:
		n.Since = unheardSince(st, f.Node)
		n = n.inMaintenance(st)
	case health.NoQuorum:
		n.Since = quorumLostAt(st)
	case health.Degraded:
		n.Detail = "" // the text has it
	case health.CheckNotPassed:
		n.Detail, n.Head = "", n.Resource+" does not pass its check on "+f.Node+" yet"
	case health.Failing:
		n.Head = n.Resource + " keeps failing on " + f.Node
	}
	if n.Resource != "" {
		n.Remedies = append(n.Remedies, details("resource", n.Resource))
	} else if n.Node != "" {
		n.Remedies = append(n.Remedies, details("node", n.Node))
	}
	return n
}

// details leads to the page of a node or a resource.
func details(page, name string) button {
	return button{Label: "Details", Title: "About " + name, Link: link(page, "name", name)}
}

// inMaintenance adds that the cluster's maintenance holds the recovery back, if it does.
func (n notice) inMaintenance(st *api.Status) notice {
	if !st.Options.Maintenance {
		return n
	}
	return n.remedy(explain(health.ClusterMaintenance).Meaning, action{Do: "cluster-ready"})
}

// remedy puts a cause, and the action that ends it, before the other advice. It offers no action twice.
func (n notice) remedy(cause string, a action) notice {
	b := a.button()
	if a.Do == "start" {
		b.Label = b.Title + "…"
	}
	if !slices.Contains(n.Remedies, b) {
		n.Advice, n.Remedies = strings.TrimSpace(cause+" "+n.Advice), slices.Insert(n.Remedies, 0, b)
	}
	return n
}

// failureNotice tells all failures of a resource, in the words of the latest.
func failureNotice(name string, failures []api.Finding) notice {
	last := slices.MaxFunc(failures, func(a, b api.Finding) int { return a.Since.Compare(b.Since) })
	n := notice{Code: last.Code, Tone: warning, Text: last.Text, Detail: last.Detail, Since: last.Since, Node: last.Node, Resource: name, Past: true}
	var others []string
	for _, f := range failures {
		if f.Node != last.Node && !slices.Contains(others, f.Node) {
			others = append(others, f.Node)
		}
	}
	if len(others) > 0 {
		n.Text += " (also on " + plain.Few(others, 3) + ")"
	}
	n.Remedies = []button{action{Do: "cleanup", Resource: name}.button(), details("resource", name)}
	return n
}

// lately is how long after a failure the head names its resource. Without a check, a service that is still broken
// looks well until its next monitor.
const lately = 2 * time.Minute

// counted adds to the notice of a resource's failures how often its monitors have failed on that node.
func (n notice) counted(st *api.Status) notice {
	var count int64
	for _, node := range st.Nodes {
		for _, c := range node.FailCounts {
			if node.Name == n.Node && state.BaseName(c.Resource) == n.Resource && strings.HasPrefix(c.Operation, policy.TaskMonitor) {
				count = max(count, c.Count) // two monitors may report one failure
			}
		}
	}
	if count > 1 {
		n.Detail = fmt.Sprintf("It has failed %d times on that node since the last cleanup. The last failure: %s", count, n.Detail)
	}
	if count > 0 && st.Time.Sub(n.Since) < lately {
		n.Head = n.Resource + " has just failed"
	}
	return n
}

// about keeps the notices for the page of one node or resource, without the link to that page.
func about(notices []notice, page string, keeps func(notice) bool) []notice {
	notices = slices.DeleteFunc(notices, func(n notice) bool { return !keeps(n) })
	for i := range notices {
		notices[i].Remedies = slices.DeleteFunc(notices[i].Remedies, func(b button) bool { return b.Link == page })
	}
	return notices
}
