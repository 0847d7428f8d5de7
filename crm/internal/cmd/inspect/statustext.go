package inspect

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbcmd"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitecmd"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// proofLine is how old the last proof of each node's fencing is.
func proofLine(st *api.Status) []string {
	var parts []string
	for _, n := range st.Nodes {
		if p := n.Proven; p != nil {
			how := "tested"
			if p.Fenced {
				how = "fenced"
			}
			parts = append(parts, fmt.Sprintf("%s %s %s ago", n.Name, how, console.Ago(st.Time.Sub(p.At))))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{strings.Join(parts, ", ")}
}

func ticketLines(st *api.Status) (lines []string) {
	for _, t := range st.Tickets {
		line := t.Name + ": " + t.State
		if len(t.InUse) > 0 {
			line += ", but " + t.InUse[0]
		}
		lines = append(lines, line)
	}
	return lines
}

// statusText is the display that users of crm_mon know, followed by what cannot happen and why, and
// by the operators' settings.
func statusText(st *api.Status, v *statusView, color bool) (string, error) {
	var b strings.Builder
	view := st.View()
	view.Addresses = dbcmd.AddressesOf(st.Resources, map[string]string{})
	if !v.has("fencing") && len(view.Fencing) > 3 {
		view.Fencing = view.Fencing[:3]
	}
	if v.headed {
		view.Summary = nil
	}
	options := render.Options{
		Inactive: !v.words["active"] && (!v.words["bynode"] || v.words["inactive"] || v.words["full"]),
		Brief:    v.words["brief"], ByNode: v.words["bynode"], NoHeaders: v.words["noheaders"], Color: color,
	}
	if err := render.Status(&b, view, options); err != nil {
		return "", err
	}
	s := &sections{out: &b, headers: !v.words["noheaders"]}
	s.list("Left to Clean Up", cleanupLines(st))
	s.list("Replication", dbcmd.ReplicationLines(st))
	s.list("Tickets", ticketLines(st))
	s.list("Sites", sitecmd.SiteLines(st.Sites))
	s.list("Jobs", jobLines(st))
	s.list("Rolling Change", rollLines(st))
	s.list("Wrong Fence Devices", DoubtLines(st))
	s.list("Fencing in Progress", FencingLines(st))
	s.list("Last Proof of Fencing", proofLine(st))
	s.list("Cannot Happen Now", blockedLines(slices.Concat(st.Stranded, st.Blocked)))
	if v.has("ops") {
		s.list("Operations in Progress", operationLines(st))
		s.list("Next Operations", nextLines(st))
	}
	if v.has("failcounts") {
		s.list("Failure Counts", failcountLines(st))
	}
	if v.has("attributes") {
		s.list("Node Attributes", attributeLines(st))
	}
	s.list("Being Removed", lists.Strings(st.Removing))
	s.list("Manual Rules", manualLines(st))
	s.list("Warnings", warningLines(st))
	return b.String(), nil
}

// sections writes titled lists in the shape of the rest of the status.
type sections struct {
	out     *strings.Builder
	headers bool
}

func rollLines(st *api.Status) []string {
	switch r := st.Roll; {
	case r == nil:
		return nil
	case r.State == apitypes.RollRunning && r.Why != "": // why one has stopped is among the warnings
		return []string{rollview.Headline(r), "waiting: " + r.Why}
	}
	return []string{rollview.Headline(st.Roll)}
}

// jobLines name the first jobs that are at work or paused.
func jobLines(st *api.Status) (out []string) {
	for _, j := range st.Jobs {
		if now := j.Now(); now != "" && len(out) == 10 {
			return append(out, "more jobs are not shown: see 'crm job list'")
		} else if now != "" {
			out = append(out, j.Name+": "+now)
		}
	}
	return out
}

// DoubtLines name the fence devices that seem to be wrong.
func DoubtLines(st *api.Status) []string {
	var out []string
	for _, d := range st.FenceDoubts {
		out = append(out, console.Stamp(d.At)+": "+d.String())
	}
	return out
}

// FencingLines say how each fencing in progress stands.
func FencingLines(st *api.Status) []string {
	var out []string
	for _, f := range st.Fencing {
		line := fmt.Sprintf("%s of %s for %s: %s", f.Action, f.Target, console.Ago(st.Time.Sub(f.Begun)), f.Reason)
		switch {
		case f.Running:
			line += fmt.Sprintf("; attempt %d by %s", f.Attempt, f.Executor)
		case !f.Retry.IsZero():
			line += fmt.Sprintf("; next attempt %s", f.Retry.Local().Format("15:04:05"))
		default:
			line += "; no node is available to perform the fencing"
		}
		if f.LastError != "" {
			line += "; last attempt: " + f.LastError
		}
		out = append(out, line)
	}
	return out
}

// blockedLines has one line for all that waits for the same.
func blockedLines(list []policy.Blocked) []string {
	var out []string
	for i := 0; i < len(list); {
		b := list[i]
		for i++; i < len(list) && list[i].Task == b.Task && list[i].Node == b.Node && slices.Equal(list[i].Reasons, b.Reasons); i++ {
			b.Resource += ", " + list[i].Resource
		}
		out = append(out, console.BlockedText([]policy.Blocked{b}))
	}
	return out
}

func operationLines(st *api.Status) []string {
	var out []string
	for _, op := range st.Pending {
		out = append(out, fmt.Sprintf("%s on %s for %s, times out at %s", op.Text, op.Node, console.Ago(st.Time.Sub(op.Since)), op.Deadline.Local().Format("15:04:05")))
	}
	return out
}

func nextLines(st *api.Status) []string {
	var out []string
	for _, a := range st.Next {
		line := render.ActionText(a) + " on " + a.Node
		for _, r := range a.Reasons {
			line += ": " + r.Text
		}
		out = append(out, line)
	}
	return out
}

func failcountLines(st *api.Status) []string {
	var out []string
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			line := fmt.Sprintf("%s on %s: %s %s, last %s", f.Resource, n.Name, f.Operation, FailCountText(f.Count), console.Stamp(f.Last))
			if f.Reason != "" {
				line += " (" + f.Reason + ")"
			}
			out = append(out, line)
		}
	}
	return out
}

func attributeLines(st *api.Status) []string {
	var out []string
	for _, n := range st.Nodes {
		for _, name := range mapkeys.Sorted(n.Attributes) {
			out = append(out, n.Name+": "+name+" = "+n.Attributes[name])
		}
	}
	return out
}

func manualLines(st *api.Status) []string {
	var out []string
	for _, m := range st.Manual {
		line := m.Text
		if m.Author != "" {
			line += ", by " + m.Author
		}
		if !m.At.IsZero() {
			line += " " + console.Ago(st.Time.Sub(m.At)) + " ago"
		}
		if !m.Expires.IsZero() {
			line += ", until " + console.Stamp(m.Expires)
		}
		out = append(out, line+" (undo: "+m.Undo+")")
	}
	return out
}

// cleanupLines say what is left to do about failures: of resources that run again, and those that
// forbid a node. They claim no recovery: a check may still fail, or be in its grace.
func cleanupLines(st *api.Status) []string {
	runs := map[string]bool{}
	for _, p := range st.Placement {
		name := state.BaseName(p.Resource)
		runs[name] = runs[name] || p.Role != policy.RoleStopped && !p.Failed && p.Pending == ""
	}
	failed, barred := map[string][]string{}, map[string][]string{}
	for _, f := range st.Failures {
		name := state.BaseName(f.Resource)
		degraded := f.Reason != "" && slices.ContainsFunc(st.Findings, func(x api.Finding) bool { // that ends by itself
			return x.Kind == api.FindingDegraded && x.Node == f.Node && x.Resource == name && x.Detail == f.Reason
		})
		if (runs[name] && !degraded || f.Barred) && !slices.Contains(failed[name], f.Node) {
			failed[name] = append(failed[name], f.Node)
			if f.Barred {
				barred[name] = append(barred[name], f.Node)
			}
		}
	}
	var out []string
	for _, name := range mapkeys.Sorted(failed) {
		what := fmt.Sprintf("%s has failed on %s", name, strings.Join(failed[name], ", "))
		if len(barred[name]) > 0 {
			what = fmt.Sprintf("%s is banned from %s because of failures", name, strings.Join(barred[name], ", "))
		}
		out = append(out, fmt.Sprintf("%s: fix the cause, then run 'crm resource cleanup %s'", what, name))
	}
	return out
}

func warningLines(st *api.Status) []string {
	out := slices.Clone(st.Warnings)
	for i, code := range st.WarningCodes[:min(len(st.WarningCodes), len(out))] {
		out[i] = console.WithCode(out[i], code)
	}
	for _, p := range st.Problems {
		text := p.Text
		if p.Object != "" {
			text = p.Object + ": " + text
		}
		if pos := p.Pos.String(); pos != "" {
			text = pos + ": " + text
		}
		out = append(out, text)
	}
	return out
}

// BannedCount is the fail count that stands for INFINITY.
const BannedCount = 1000000

// FailCountText is a fail count as crmsh prints it.
func FailCountText(count int64) string {
	if count >= BannedCount {
		return "INFINITY"
	}
	return strconv.FormatInt(count, 10)
}
