package operate

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// debugActions are what an agent can be asked by hand. Those in looks change nothing.
var (
	looks        = []string{"monitor", "validate-all"}
	debugActions = append([]string{"start", "stop", "promote", "demote"}, looks...)
)

// byHand is what came of an agent that was run by hand.
type byHand struct {
	Resource string        `json:"resource"`
	Node     string        `json:"node"`
	Action   string        `json:"action"`
	Status   agents.Status `json:"status"`
	Code     agents.Code   `json:"code"`
	Reason   string        `json:"reason,omitempty"`
	Output   string        `json:"output,omitempty"`
}

func newResourceDebug(app *console.App) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "debug ACTION NAME",
		Short: "Run a resource's agent manually, and show its output",
		Long: `Run the agent of a resource manually on this node, bypassing the cluster, with the
parameters that the cluster would pass, and print all of its output. The exit
code is the agent's. The actions are ` + strings.Join(debugActions, ", ") + `.

Actions that change state are refused if the cluster manages the resource (see
'crm resource maintenance'), or if the resource is or may be running on another
node. -F overrides these checks, and can corrupt data.`,
		Example: "  crm resource debug monitor web\n  crm resource maintenance web && crm resource debug start web",
		Args:    console.Takes(2, 2, "an action and a resource"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			switch len(args) {
			case 0:
				return console.Matching(debugActions, nil, prefix), console.WordsOnly
			case 1:
				return app.CompleteResources(cmd, nil, prefix)
			}
			return nil, console.WordsOnly
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return debugAgent(app, cmd, args[0], args[1], timeout)
		},
	}
	cmd.Flags().Var((*console.Duration)(&timeout), "timeout", "timeout for the action (default: the agent's recommendation)")
	return cmd
}

func debugAgent(a *console.App, cmd *cobra.Command, action, name string, timeout time.Duration) error {
	if !slices.Contains(debugActions, action) {
		return exit.Errorf(exit.Usage, "the action %q cannot be run manually: the actions are %s", action, strings.Join(debugActions, ", "))
	}
	ctx := cmd.Context()
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	all, err := a.API().State(ctx)
	if err != nil {
		return err
	}
	rsc := state.FindResource(all.Config.Policy, name)
	switch {
	case rsc == nil:
		return exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	case rsc.Kind != policy.Primitive:
		return exit.Errorf(exit.NotApplicable, "%s has no agent of its own: specify one of its members", name)
	}
	if why := unsafeByHand(st, action, name); why != "" && !a.Force {
		return exit.Refuse(exit.Unsafe, clicodes.UnsafeByHand, "%s of %s was not run: %s; 'crm -F resource debug' runs it anyway", action, name, why)
	}
	cfg := daemon.DefaultConfig()
	cfg.StateDir, cfg.RunDir, cfg.Socket = console.StateDir(), console.RunDir(), a.Socket
	in := all.Input(time.Now(), st.Cluster.Leader, st.Cluster.Quorum)
	r, err := daemon.ByHand(ctx, cfg, in, name, st.Node, agents.Action(action), timeout)
	if err != nil {
		return exit.Errorf(exit.NotApplicable, "%w", err)
	}
	for line := range strings.Lines(r.Output) {
		if _, err := io.WriteString(a.Err, plain.OneLine(strings.TrimSuffix(line, "\n"))+"\n"); err != nil {
			return err
		}
	}
	answer := byHand{Resource: name, Node: st.Node, Action: action, Status: r.Status, Code: r.Code, Reason: r.Reason, Output: r.Output}
	if err := a.Show(answer, func() string { return fmt.Sprintf("%s of %s on %s: %s\n", action, name, st.Node, r) }); err != nil || r.Code == agents.OK && r.Status == agents.Done {
		return err
	}
	return &exit.Error{Code: exit.Code(r.Code)}
}

// unsafeByHand says why an agent must not be run by hand now, or "". A resource is never started if
// another node runs it or may run it. A managed resource is refused, since the cluster would undo the action.
func unsafeByHand(st *api.Status, action, name string) string {
	if slices.Contains(looks, action) {
		return ""
	}
	here := slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == st.Node && n.Maintenance })
	free := st.Options.Maintenance || here
	for _, p := range st.Placement {
		if state.BaseName(p.Resource) != name {
			continue
		}
		free = free || p.Unmanaged
		elsewhere := p.Node != "" && p.Node != st.Node
		if elsewhere && (action == "start" && !strings.Contains(p.Resource, ":") && p.Role != policy.RoleStopped || action == "promote" && p.Role == policy.RolePromoted) {
			if p.Unmanaged {
				return "the resource was last seen running on " + p.Node + ", and two instances would write the same data. If it has stopped, run: crm resource refresh " + name
			}
			return "the resource is running on " + p.Node + ", and both instances would write the same data"
		}
	}
	switch {
	case !free:
		return "the cluster manages the resource, and would undo this action: first run 'crm resource maintenance " + name + "'"
	case action == "stop" || action == "demote":
		return ""
	case !st.Cluster.Quorum:
		return "there is no quorum: another node may be running the resource"
	}
	for _, n := range st.Nodes {
		if n.Unclean {
			return "node " + n.Name + " is not confirmed to be off, and may be running the resource"
		}
	}
	return ""
}
