package inspect

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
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

// statusWords are the words that choose what a status shows.
var statusWords = map[string]string{
	"full": "everything", "bynode": "resources under their nodes", "inactive": "stopped resources too (the default)",
	"active": "running resources only", "brief": "count resources by agent and node", "ops": "operations in flight and next",
	"failcounts": "how often what failed", "fencing": "the whole fencing history", "attributes": "attributes of nodes",
	"noheaders": "without titles", "simple": "one line for monitoring, exit code 0, 1 or 2", "verbose": "the same as full",
	"quiet": "the same as brief",
}

// Status is "crm status".
func Status(app *console.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:   "status [WORD…] [NAME…]",
		Short: "Show the state of the cluster",
		Long: `Show the state of the cluster: nodes, resources, failures, fencing, what operators
asked for, and what can not happen and why. Words choose what is shown; names of
resources or nodes limit it to them. Words: ` + strings.Join(mapkeys.Sorted(statusWords), ", ") + `.

Exit codes: 0; 102 when no daemon answers; with "simple" 0 (OK), 1 (WARNING) or
2 (CRITICAL), as monitoring systems want it.`,
		Example:           "  crm status\n  crm status bynode failcounts\n  crm status web\n  crm status simple\n  crm status --watch",
		ValidArgsFunction: completeStatus(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := newStatusView(args)
			if err != nil {
				return err
			}
			if watch {
				return watchStatus(cmd.Context(), app, v)
			}
			return showStatus(cmd.Context(), app, v)
		},
	}
	cmd.Flags().BoolVar(&watch, "watch", false, "show it again on each change, until interrupted")
	return cmd
}

func completeStatus(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		var words []string
		for _, w := range mapkeys.Sorted(statusWords) {
			words = append(words, w+"\t"+statusWords[w])
		}
		n := a.Names(cmd)
		return console.Matching(slices.Concat(words, console.Described(n.Resources, n.Objects), n.Nodes), args, prefix), console.WordsOnly
	}
}

// statusView is what a status shall show.
type statusView struct {
	words map[string]bool
	names []string // of resources and nodes; none: all

	headed bool // the summary stands above already
}

func newStatusView(args []string) (*statusView, error) {
	v := &statusView{words: map[string]bool{}}
	for _, arg := range args {
		if _, ok := statusWords[arg]; ok {
			v.words[arg] = true
		} else {
			v.names = append(v.names, arg)
		}
	}
	v.words["full"] = v.words["full"] || v.words["verbose"]
	v.words["brief"] = v.words["brief"] || v.words["quiet"]
	if v.words["simple"] && len(v.names) > 0 {
		return nil, exit.Errorf(exit.Usage, "a simple status is about the whole cluster, not about %s", v.names[0])
	}
	return v, nil
}

func (v *statusView) has(word string) bool { return v.words["full"] || v.words[word] }

func showStatus(ctx context.Context, a *console.App, v *statusView) error {
	st, err := a.API().Status(ctx)
	if err != nil {
		if v.words["simple"] {
			_ = a.Print("CLUSTER CRITICAL: %v\n", err)
			return &exit.Error{Code: 2}
		}
		return err
	}
	if v.words["simple"] {
		return simpleStatus(a, st)
	}
	if len(v.names) > 0 {
		return statusOf(a, st, v.names)
	}
	if a.Output == console.JSON {
		return a.PrintJSON(st)
	}
	text, err := statusText(st, v, a.Color)
	if err != nil {
		return err
	}
	return a.Print("%s", text)
}

func simpleStatus(a *console.App, st *api.Status) error {
	out := struct {
		Health  api.Health `json:"health"`
		Reasons []string   `json:"reasons"`
	}{st.Health, st.Reasons}
	if err := a.Show(out, func() string { return st.Simple() + "\n" }); err != nil {
		return err
	}
	if code := map[api.Health]exit.Code{api.Warning: 1, api.Failed: 2}[st.Health]; code != 0 {
		return &exit.Error{Code: code}
	}
	return nil
}

// statusOf is about some resources and nodes only.
func statusOf(a *console.App, st *api.Status, names []string) error {
	var out struct {
		Nodes     []api.Node     `json:"nodes,omitempty"`
		Resources []api.Resource `json:"resources,omitempty"`
	}
	for _, name := range names {
		if r := console.FindResource(st.Resources, name); r != nil {
			out.Resources = append(out.Resources, *r)
		} else if nodes, err := console.PickNodes(st, []string{name}); err == nil {
			out.Nodes = append(out.Nodes, nodes...)
		} else {
			return exit.Errorf(exit.NoSuchObject, "there is no resource or node %s", name)
		}
	}
	return a.Show(out, func() string {
		text := ""
		if len(out.Resources) > 0 {
			text += ResourcesText(out.Resources)
		}
		if len(out.Nodes) > 0 {
			text += NodesText(out.Nodes)
		}
		return text
	})
}

// statusText is the display that users of crm_mon know, followed by what cannot happen and why, and
// by the operators' settings.
func statusText(st *api.Status, v *statusView, color bool) (string, error) {
	var b strings.Builder
	view := st.View()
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
	s.list("Replication", stringsOf(st.Replication))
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
	s.list("Being Removed", stringsOf(st.Removing))
	s.list("Manual Rules", manualLines(st))
	s.list("Warnings", warningLines(st))
	return b.String(), nil
}

// sections writes titled lists in the shape of the rest of the status.
type sections struct {
	out     *strings.Builder
	headers bool
}

func (s *sections) list(title string, lines []string) {
	if len(lines) == 0 {
		return
	}
	s.out.WriteByte('\n')
	if s.headers {
		s.out.WriteString(title + ":\n")
	}
	for _, line := range lines {
		s.out.WriteString("  * " + line + "\n")
	}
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
			line += "; no node is there to do it"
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
		out = append(out, fmt.Sprintf("%s on %s for %s, at most until %s", op.Text, op.Node, console.Ago(st.Time.Sub(op.Since)), op.Deadline.Local().Format("15:04:05")))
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
			what = fmt.Sprintf("the failures of %s bar it from %s", name, strings.Join(barred[name], ", "))
		}
		out = append(out, fmt.Sprintf("%s: once the cause is mended, 'crm resource cleanup %s'", what, name))
	}
	return out
}

func warningLines(st *api.Status) []string {
	out := slices.Clone(st.Warnings)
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

func stringsOf[T fmt.Stringer](list []T) (out []string) {
	for _, x := range list {
		out = append(out, x.String())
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
