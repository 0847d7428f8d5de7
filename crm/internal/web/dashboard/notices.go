package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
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
	Advice   string
	Since    time.Time
	Past     bool   // it happened at Since, and does not last
	Head     string // of a warning: what the head says in place of "No service is down"
	Node     string
	Resource string
	Remedies []button
}

// noticesOf lists first what users feel, services that are down, then the findings of the status.
// A resource has one notice, however many findings are about it.
func noticesOf(st *api.Status, nodes []nodeCard, rows []resourceRow, events []history.Event) []notice {
	failures := map[string][]api.Finding{}
	for _, f := range st.Findings {
		if name := state.BaseName(f.Resource); f.Kind == api.FindingFailure && name != "" {
			failures[name] = append(failures[name], f)
		}
	}
	var out []notice
	down := map[string]bool{}
	stopped := map[string]string{} // by group, its first member that somebody has stopped
	for _, row := range rows {
		if row.badge == disabled && row.primitive != "" && stopped[row.top] == "" {
			stopped[row.top] = row.primitive
		}
		if row.down && (len(out) == 0 || out[len(out)-1].Resource != row.top) { // its first part that is down tells why
			var causes []api.Finding
			if row.badge == crashing || row.badge == failing || strings.Contains(row.Note, "cleanup") || !ranSince(row.primitive, events) {
				causes = failures[row.primitive]
				delete(failures, row.primitive)
			}
			out = append(out, downNotice(st, row, causes, events).behind(stopped[row.top]).awaiting(st, row).leftAlone(st, row).afterChange(st, causes))
		}
		if row.badge == noServer && row.primitive != "" {
			out = append(out, noServerNotice(st, row))
			delete(failures, row.primitive) // its agent reports the same
		}
		down[row.primitive] = row.down
	}
	for _, n := range nodes {
		if n.Silent && st.Cluster.Quorum {
			out = append(out, notice{Tone: bad, Text: "node " + n.Name + " is silent", Node: n.Name, Detail: whySilent(st), Since: unheardSince(st, n.Name)})
		}
	}
	for _, f := range st.Findings {
		switch name := state.BaseName(f.Resource); {
		case (f.Kind == api.FindingBlocked || slices.Contains(conditions, f.Kind)) && down[name]:
		case (f.Kind == api.FindingUnclean || f.Kind == api.FindingBlocked && name == "") && fencingFails(st, f.Node) && !st.Options.Maintenance:
		case f.Kind != api.FindingFailure || name == "":
			out = append(out, noticeOf(st, f))
		case failures[name] != nil:
			out = append(out, failureNotice(name, failures[name]).counted(st))
			delete(failures, name)
		}
	}
	rank := map[tone]int{warning: 1}
	slices.SortStableFunc(out, func(a, b notice) int { return rank[a.Tone] - rank[b.Tone] })
	return out
}

// ranSince says whether a resource was started after the last of its failures. They are not why it is
// down then, unless they keep it from the other nodes.
func ranSince(name string, events []history.Event) bool {
	for _, e := range slices.Backward(events) {
		if e.Kind == history.Resource && state.BaseName(e.Resource) == name && (e.Failed && e.Task != policy.TaskNotify || e.Task == policy.TaskStart) {
			return !e.Failed
		}
	}
	return false
}

// fencingFails says whether a node has the notice of a failed fencing, which stands for the others about it.
func fencingFails(st *api.Status, node string) bool {
	return slices.ContainsFunc(st.Fencing, func(x api.Fencing) bool { return x.Target == node && x.LastError != "" })
}

func whySilent(st *api.Status) string {
	if st.Options.Maintenance {
		return st.Node + " does not hear its heartbeats. " + clusterLeftAlone
	}
	return st.Node + " does not hear its heartbeats. If no node does, it is fenced."
}

func downNotice(st *api.Status, row resourceRow, failures []api.Finding, events []history.Event) notice {
	n := notice{Tone: bad, Text: row.top + " is down", Resource: row.top, Since: downSince(st, row, events)}
	n.Remedies = []button{{Label: "Details", Title: "Why " + row.ID + " is down", Link: link("resource", "name", row.ID)}}
	switch {
	case !st.Cluster.Quorum && row.Word == nodeLost.Word:
		n.Text, n.Detail = row.top+" may be down", st.Node+" has no quorum, and does not know what runs on the nodes that it does not hear."
	case !st.Cluster.Quorum:
		n.Detail = "Nothing starts without quorum."
	case row.Word == nodeLost.Word:
		n.Detail = row.ID + " was on " + row.Places[0].Node + ", which does not answer. It starts elsewhere only once that node is certainly off."
	case row.Word == notPromoted.Word && len(st.Fencing) > 0:
		n.Detail = "No instance of " + row.primitive + " is promoted before " + st.Fencing[0].Target + " is fenced."
	case row.badge == crashing:
		loop := st.Findings[slices.IndexFunc(st.Findings, func(f api.Finding) bool { return f.Kind == api.FindingCrashLoop && f.Resource == row.primitive })]
		n.Since, n.Detail = loop.Since, row.ID+" fails again after each start on "+loop.Node
		n.Advice = "It is started there again and again, with growing pauses. Mend the cause, or move it if only that node has the fault."
		if len(failures) > 0 {
			n.Detail += ": " + failureNotice(row.primitive, failures).Detail
		}
	case row.badge == failing:
		f := st.Findings[slices.IndexFunc(st.Findings, func(f api.Finding) bool { return f.Kind == api.FindingFailing && f.Resource == row.primitive })]
		n.Since, n.Detail = cmp.Or(unprovenSince(row.primitive, events), f.Since), f.Text+": "+strings.TrimPrefix(f.Detail, policy.CheckNotPassed)
		n.Advice = "Mend the cause, or move " + row.top + " if only that node has the fault."
		n.Remedies[0] = button{Label: "Details", Title: "Why " + row.top + " is down", Link: link("resource", "name", row.top)}
	case len(failures) > 0:
		f := failureNotice(row.primitive, failures)
		n.Detail, n.Advice, n.Remedies = f.Text+": "+f.Detail, "Mend the cause, then clean up to try it at once. A start that failed on every node is also tried again by itself.", append(f.Remedies[:1], n.Remedies...)
		if row.Note != "" && !strings.Contains(row.Note, "cleanup") { // something else keeps it from starting
			n.Advice = row.Note
		}
	case row.Note != "" && row.ID != row.top:
		n.Detail = row.ID + ": " + row.Note
	case row.Note != "":
		n.Detail = row.Note
	case row.Word == notPromoted.Word:
		n.Detail = "No instance of " + row.primitive + " is promoted."
	case len(st.Fencing) > 0 && slices.ContainsFunc(st.Next, func(a policy.Action) bool { return state.BaseName(a.Resource) == row.primitive }):
		n.Detail = row.ID + " starts once " + st.Fencing[0].Target + " is fenced."
	case len(row.Places) > 0 || slices.ContainsFunc(st.Next, func(a policy.Action) bool { return state.BaseName(a.Resource) == row.primitive }):
		n.Detail = row.ID + " has not come up yet."
	default:
		n.Detail = row.ID + " can run on no node."
	}
	if row.others != "" && !strings.Contains(n.Advice, row.others) {
		n.Advice = strings.TrimSpace(n.Advice + " Besides, " + row.others + ".")
	}
	return n
}

// soon is how long after a change of the configuration a failure is put beside it.
const soon = time.Minute

// afterChange adds that the failures of a resource began soon after the last change, if they did.
func (n notice) afterChange(st *api.Status, failures []api.Finding) notice {
	if len(failures) == 0 || st.Config.Version < 2 || n.Since.IsZero() {
		return n
	}
	if after := n.Since.Sub(st.Config.At.Truncate(time.Second)); after >= 0 && after < soon {
		n.Advice = fmt.Sprintf("This began within a minute of configuration version %d, by %s. %s", st.Config.Version, st.Config.Author, n.Advice)
		n.Remedies = append(n.Remedies, action{Do: "rollback", Version: strconv.FormatInt(st.Config.Version-1, 10)}.button())
	}
	return n
}

// behind adds that an earlier member of the group is stopped, if one is.
func (n notice) behind(member string) notice {
	if member != "" {
		return n.remedy(member+" was stopped on purpose, and the members after it wait for it.", action{Do: "start", Resource: member})
	}
	return n
}

// awaiting adds that the resource, or one that it waits for, is stopped or demoted on purpose, if so.
func (n notice) awaiting(st *api.Status, row resourceRow) notice {
	words := strings.FieldsFunc(row.Note, func(r rune) bool { return strings.ContainsRune(" ,;:", r) })
	for _, m := range st.Manual {
		if start := (action{Do: "start", Resource: m.Object}); m.Undo == start.command() && !strings.HasSuffix(m.Text, " "+string(policy.RolePromoted)) &&
			(m.Object == row.top || slices.Contains(words, m.Object)) && !n.offers(start) {
			n = n.remedy("Set by hand: "+m.Text+".", start)
		}
	}
	return n
}

// leftAlone adds that a maintenance keeps the cluster from recovering a resource, if one does.
func (n notice) leftAlone(st *api.Status, row resourceRow) notice {
	if st.Options.Maintenance {
		return n.remedy(clusterLeftAlone, action{Do: "cluster-ready"})
	}
	for _, m := range st.Manual {
		if ready := (action{Do: "ready", Resource: m.Object}); m.Undo == ready.command() && (m.Object == row.top || m.Object == row.primitive) {
			return n.remedy(m.Object+" is in maintenance, so it is not started until that ends.", ready)
		}
	}
	return n
}

const clusterLeftAlone = "The cluster is in maintenance, so no node is fenced and nothing is recovered until that ends."

// remedy puts a cause, and the action that ends it, before the other advice.
func (n notice) remedy(cause string, a action) notice {
	b := a.button()
	if a.Do == "start" {
		b.Label = b.Title + "…"
	}
	n.Advice, n.Remedies = strings.TrimSpace(cause+" "+n.Advice), slices.Insert(n.Remedies, 0, b)
	return n
}

func (n notice) offers(a action) bool {
	return slices.ContainsFunc(n.Remedies, func(b button) bool { return b.Link == a.button().Link })
}

// failureNotice tells all failures of a resource, in the words of the latest.
func failureNotice(name string, failures []api.Finding) notice {
	last := slices.MaxFunc(failures, func(a, b api.Finding) int { return a.Since.Compare(b.Since) })
	n := notice{Tone: warning, Text: last.Text, Detail: last.Detail, Since: last.Since, Node: last.Node, Resource: name, Past: true}
	var others []string
	for _, f := range failures {
		if f.Node != last.Node && !slices.Contains(others, f.Node) {
			others = append(others, f.Node)
		}
	}
	if len(others) > 0 {
		n.Text += " (also on " + plain.Few(others, 3) + ")"
	}
	n.Remedies = []button{action{Do: "cleanup", Resource: name}.button(), {Label: "Details", Title: "About " + name, Link: link("resource", "name", name)}}
	return n
}

// lately is how long after a failure the head names its resource. Without a check, a service that is
// still broken counts as well until its monitor has asked again.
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
		n.Detail = fmt.Sprintf("%d times there since the last clean-up. The last time: %s", count, n.Detail)
	}
	if count > 0 && st.Time.Sub(n.Since) < lately {
		n.Head = n.Resource + " has just failed"
	}
	return n
}

func noticeOf(st *api.Status, f api.Finding) notice {
	n := notice{Tone: warning, Text: f.Text, Detail: f.Detail, Since: f.Since, Node: f.Node, Resource: state.BaseName(f.Resource)}
	if f.Kind == api.FindingUnclean && f.Since.IsZero() {
		n.Since = unheardSince(st, f.Node)
	}
	if f.Critical {
		n.Tone = bad
	}
	switch {
	case f.Kind == api.FindingFailure:
		n.Remedies = []button{action{Do: "cleanup", Node: f.Node}.button()}
	case f.Kind == api.FindingUnclean && st.Options.Maintenance:
		n = n.remedy(clusterLeftAlone, action{Do: "cluster-ready"})
	case f.Kind == api.FindingFencing && f.Critical && fencingFails(st, f.Node):
		n.Advice = "Mend the fence device. Or make sure that the machine is off, and only then say so in a shell: crm node confirm-off " + f.Node
	case f.Kind == api.FindingQuorum && strings.HasPrefix(f.Text, "no quorum"):
		n.Since = quorumLostAt(st)
		n.Advice = "Start the nodes that are off, or mend the network between them. If most nodes are lost for good, read: crm cluster recover --help"
	case f.Kind == api.FindingUnproven:
		n.Head = n.Resource + " does not pass its check on " + f.Node + " yet"
	case f.Kind == api.FindingFailing:
		n.Head = n.Resource + " keeps failing on " + f.Node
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
		n.Remedies = append(n.Remedies, button{Label: "Details", Title: "About " + n.Resource, Link: link("resource", "name", n.Resource)})
	} else if n.Node != "" {
		n.Remedies = append(n.Remedies, button{Label: "Details", Title: "About " + n.Node, Link: link("node", "name", n.Node)})
	}
	return n
}

func whyOffline(st *api.Status, f api.Finding) string {
	const back = " It joins again by itself once the machine is up and runs holdfast.service."
	for _, x := range st.FenceLog {
		if x.Target == f.Node && x.OK && !x.ByBoot() && f.Since.Sub(x.Ended).Abs() < time.Second {
			return "It was fenced (" + x.Action + "): " + x.Reason + "." + back
		}
	}
	return "It left the cluster in order." + back
}

// about keeps the notices for the page of one node or resource, without the link to that page.
func about(notices []notice, page string, keeps func(notice) bool) []notice {
	notices = slices.DeleteFunc(notices, func(n notice) bool { return !keeps(n) })
	for i := range notices {
		notices[i].Remedies = slices.DeleteFunc(notices[i].Remedies, func(b button) bool { return b.Link == page })
	}
	return notices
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
