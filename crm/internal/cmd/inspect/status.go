package inspect

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// statusWords are the words that choose what a status shows.
var statusWords = map[string]string{
	"full": "everything", "bynode": "group resources by node", "inactive": "also show stopped resources (the default)",
	"active": "running resources only", "brief": "count resources by agent and node", "ops": "running and upcoming operations",
	"failcounts": "fail counts of resources", "fencing": "the whole fencing history", "attributes": "attributes of nodes",
	"noheaders": "omit the headings", "simple": "print one line for monitoring systems, and exit with 0, 1 or 2", "verbose": "the same as full",
	"quiet": "the same as brief", "tickets": "also show tickets (the default)",
}

// Status is "crm status".
func Status(app *console.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:   "status [WORD…] [NAME…]",
		Short: "Show the state of the cluster",
		Long: `Show the state of the cluster: nodes, resources, failures, fencing, operator settings,
and blocked actions with their reasons. Keywords select what is shown; resource or node
names filter the output. Keywords: ` + strings.Join(mapkeys.Sorted(statusWords), ", ") + `.

Exit codes: 0; 102 if the daemon is not reachable; with "simple" 0 (OK), 1 (WARNING) or
2 (CRITICAL), as monitoring systems expect.`,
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
	cmd.Flags().BoolVar(&watch, "watch", false, "refresh the status on each change, until interrupted")
	return cmd
}

func completeStatus(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		words := lists.Map(mapkeys.Sorted(statusWords), func(w string) string { return w + "\t" + statusWords[w] })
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
		return nil, exit.Errorf(exit.Usage, "the simple status covers the whole cluster and cannot be limited to %s", v.names[0])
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
