package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// outages has one notice for each top-level resource that is down. Its first part that is down tells why.
// It takes the failures that it names out of failures.
func outages(st *api.Status, rows []resourceRow, failures map[string][]api.Finding, events []history.Event) (out []notice) {
	stopped := map[string]string{} // by group, its first member that somebody has stopped
	for _, row := range rows {
		if row.badge == disabled && row.primitive != "" && stopped[row.top] == "" {
			stopped[row.top] = row.primitive
		}
		if !row.down || len(out) > 0 && out[len(out)-1].Resource == row.top {
			continue
		}
		var causes []api.Finding
		if row.badge == crashing || row.badge == failing || row.barred() || !ranSince(row.primitive, events) {
			causes = failures[row.primitive]
			delete(failures, row.primitive)
		}
		n := downNotice(st, row, causes, events)
		if member := stopped[row.top]; member != "" {
			n = n.remedy(member+" was stopped on purpose, and the later members of its group cannot start without it.", action{Do: "start", Resource: member})
		}
		out = append(out, n.bySettings(st, row).afterChange(st, causes))
	}
	return out
}

// ranSince reports whether a resource was started after its last failure. The failures are then not why it is down.
func ranSince(name string, events []history.Event) bool {
	for _, e := range slices.Backward(events) {
		if e.Kind == history.Resource && state.BaseName(e.Resource) == name && (e.Failed && e.Task != policy.TaskNotify || e.Task == policy.TaskStart) {
			return !e.Failed
		}
	}
	return false
}

func downNotice(st *api.Status, row resourceRow, failures []api.Finding, events []history.Event) notice {
	n := notice{Code: row.blocked.Code, Tone: bad, Text: row.top + " is down", Resource: row.top, Since: downSince(st, row, events), Remedies: []button{details("resource", row.ID)}}
	next := slices.ContainsFunc(st.Next, func(a policy.Action) bool { return state.BaseName(a.Resource) == row.primitive })
	switch f := row.condition; {
	case !st.Cluster.Quorum && row.badge == nodeLost:
		n.Code, n.Text, n.Detail = health.StatusStale, row.top+" may be down", st.Node+" has no quorum, and does not know what runs on the nodes that it cannot reach."
	case !st.Cluster.Quorum:
		n.Code, n.Detail = health.NoQuorum, "Nothing starts without quorum."
	case row.badge == nodeLost:
		n.Code, n.Detail = health.AwaitsFencing, row.ID+" was on "+row.Places[0].Node+", which does not answer."
		n.waitsFor = row.Places[0].Node
	case row.badge == notPromoted && len(st.Fencing) > 0:
		n.Code, n.Detail = health.AwaitsFencing, "No instance of "+row.primitive+" can be promoted until "+st.Fencing[0].Target+" is fenced."
		n.waitsFor = st.Fencing[0].Target
	case row.badge == crashing:
		n.Code, n.Since, n.Detail = f.Code, f.Since, f.Text
		if len(failures) > 0 {
			n.Detail += ": " + failureNotice(row.primitive, failures).Detail
		}
	case row.badge == failing:
		n.Code, n.Since, n.Detail = f.Code, cmp.Or(unprovenSince(row.primitive, events), f.Since), f.Text+": "+f.Detail
		n.Remedies[0] = details("resource", row.top)
	case len(failures) > 0:
		failure := failureNotice(row.primitive, failures)
		n.Code, n.Detail, n.Remedies = failure.Code, failure.Text+": "+failure.Detail, append(failure.Remedies[:1], n.Remedies...)
		if !row.barred() { // something else keeps it from starting
			n.Advice = row.Note
		}
	case row.Note != "" && row.ID != row.top:
		n.Detail = row.ID + ": " + row.Note
	case row.Note != "":
		n.Detail = row.Note
	case row.badge == notPromoted:
		n.Code, n.Detail = health.NotPromoted, "No instance of "+row.primitive+" is promoted."
	case next && len(st.Fencing) > 0:
		n.Code, n.Detail = health.AwaitsFencing, row.ID+" starts once "+st.Fencing[0].Target+" is fenced."
		n.waitsFor = st.Fencing[0].Target
	case next || len(row.Places) > 0:
		n.Code, n.Detail = f.Code, row.ID+" has not come up yet."
	default:
		n.Detail = row.ID + " cannot run on any node."
	}
	if others := row.otherReasons(); len(others) > 0 {
		n.Advice = strings.TrimSpace(n.Advice + " Besides, " + strings.Join(others[:min(len(others), 3)], "; ") + ".")
	}
	return n
}

func byFailure(why policy.Reason) bool { return why.Rule == "failed" || why.Rule == "failed-too-often" }

// barred reports whether a row's first reason is a failure, which a clean-up ends.
func (row resourceRow) barred() bool { return len(row.reasons) > 0 && byFailure(row.reasons[0]) }

// otherReasons are those that block a row beside its note, and that its notice does not tell in other words.
func (row resourceRow) otherReasons() (texts []string) {
	for _, why := range row.reasons {
		told := why.Rule == health.RuleDownSince || why.Rule == decide.RuleRetried || byFailure(why) && row.barred()
		if !told && why.Text != row.Note && !slices.Contains(texts, why.Text) {
			texts = append(texts, why.Text)
		}
	}
	return texts
}

// bySettings adds the operators' settings that keep a row down: a stop or demotion of it or of what it waits for, and a maintenance.
func (n notice) bySettings(st *api.Status, row resourceRow) notice {
	for _, m := range st.Manual {
		start, ready := action{Do: "start", Resource: m.Object}, action{Do: "ready", Resource: m.Object}
		switch own := m.Object == row.top || m.Object == row.primitive; {
		case m.Undo == start.command() && (m.Undo == row.blocked.Fix || own && static.Lookup(state.FindResource(st.Shape, m.Object).Meta, "target-role").Any() == string(policy.RoleUnpromoted)):
			n = n.remedy("Set manually: "+m.Text+".", start)
		case m.Undo == ready.command() && own && !st.Options.Maintenance:
			n = n.remedy(m.Object+" is in maintenance, so it is not started until maintenance ends.", ready)
		}
	}
	return n.inMaintenance(st)
}

// soon is how long after a change of the configuration a failure is put beside it.
const soon = time.Minute

// afterChange adds that the failures of a resource began soon after the last change, if they did.
func (n notice) afterChange(st *api.Status, failures []api.Finding) notice {
	if len(failures) == 0 || st.Config.Version < 2 || n.Since.IsZero() {
		return n
	}
	if after := n.Since.Sub(st.Config.At.Truncate(time.Second)); after >= 0 && after < soon {
		n.Advice = strings.TrimSpace(fmt.Sprintf("The outage began within a minute of configuration version %d, applied by %s. %s", st.Config.Version, st.Config.Author, n.Advice))
		n.Remedies = append(n.Remedies, action{Do: "rollback", Version: strconv.FormatInt(st.Config.Version-1, 10)}.button())
	}
	return n
}
