package configure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// agentNames are agents as a line names them: a fence agent with its class, stonith:ipmi.
func agentNames(ctx context.Context, a *console.App, _ []string) []string {
	all, _ := listAgents(ctx, a) // without an answer there is nothing to offer
	return all
}

// parameterWords offers NAME= for an agent's parameters, required ones first, with
// help.
func parameterWords(a *console.App, cmd *cobra.Command, agent string, args []string, prefix string) []string {
	ctx, cancel := context.WithTimeout(console.ContextOf(cmd), console.CompletionLimit)
	defer cancel()
	meta, err := agentMetadata(ctx, a, agent)
	if err != nil {
		return nil
	}
	list := slices.Clone(meta.Parameters)
	slices.SortStableFunc(list, func(x, y agents.Parameter) int {
		switch {
		case x.Required == y.Required:
			return strings.Compare(x.Name, y.Name)
		case x.Required:
			return -1
		}
		return 1
	})
	var out []string
	for _, p := range list {
		given := slices.ContainsFunc(args, func(s string) bool { return strings.HasPrefix(s, p.Name+"=") })
		if given || !strings.HasPrefix(p.Name+"=", prefix) {
			continue
		}
		help := firstLine(p.Short)
		if p.Required {
			help = "required: " + help
		}
		out = append(out, p.Name+"=\t"+help)
	}
	return out
}

// RA is "crm ra".
func RA(app *console.App) *cobra.Command {
	return console.Noun("ra", "List and describe the agents on this node", newRAList(app), newRAInfo(app), newRAClasses(app))
}

func newRAList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list [CLASS[:PROVIDER]]",
		Short:   "List the agents available on this node",
		Example: "  crm ra list\n  crm ra list ocf:heartbeat\n  crm ra list stonith",
		Args:    console.Takes(0, 2, "at most a class and a provider"),
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := listAgents(cmd.Context(), app)
			if err != nil {
				return err
			}
			out := []string{}
			for _, name := range all {
				if len(args) == 0 || inClass(name, strings.Join(args, ":")) {
					out = append(out, name)
				}
			}
			return app.Show(out, func() string { return strings.Join(append(out, ""), "\n") })
		},
	}
}

func inClass(name, class string) bool {
	if class == agents.BuiltIn {
		return !strings.Contains(name, ":")
	}
	return strings.HasPrefix(name, class+":")
}

func newRAClasses(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "classes",
		Short:   "List the agent classes available on this node",
		Example: "  crm ra classes",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := listAgents(cmd.Context(), app)
			if err != nil {
				return err
			}
			out := []string{"systemd", "service"} // their units are not listed
			for _, name := range all {
				class := agents.BuiltIn
				if i := strings.LastIndexByte(name, ':'); i >= 0 {
					class = name[:i]
				}
				out = append(out, class)
			}
			slices.Sort(out)
			out = slices.Compact(out)
			return app.Show(out, func() string { return strings.Join(append(out, ""), "\n") })
		},
	}
}

func newRAInfo(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "info AGENT",
		Aliases:           []string{"meta"},
		Short:             "Describe an agent: parameters, actions, timeouts",
		Example:           "  crm ra info vip\n  crm ra info ocf:heartbeat:IPaddr2\n  crm ra info stonith:fence_ipmilan",
		Args:              console.Takes(1, 1, "an agent"),
		ValidArgsFunction: console.CompleteOne(app.Offer(agentNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			meta, err := agentMetadata(cmd.Context(), app, agentOfLine(args[0]))
			for _, prefix := range []string{"ocf:heartbeat:", "ocf:pacemaker:"} { // crmsh leaves these out
				if err != nil && !strings.Contains(args[0], ":") {
					if found, missing := agentMetadata(cmd.Context(), app, prefix+args[0]); missing == nil {
						meta, err = found, nil
					}
				}
			}
			if err != nil {
				return err
			}
			return app.Show(meta, func() string { return plain.Text(agentText(args[0], meta)) })
		},
	}
}

// listAgents lists the agents of this machine, as its daemon sees them, or without
// one: a person looks at them before there is a cluster.
func listAgents(ctx context.Context, a *console.App) ([]string, error) {
	all, err := a.API().Agents(ctx)
	if exit.CodeOf(err) != exit.NotConnected {
		return all, err
	}
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return nil, err
	}
	return api.NewCatalog(local).Written(), local.Close()
}

// agentMetadata describes an agent of this machine.
func agentMetadata(ctx context.Context, a *console.App, name string) (*agents.Metadata, error) {
	meta, err := a.API().Agent(ctx, name)
	if exit.CodeOf(err) != exit.NotConnected {
		return meta, err
	}
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return nil, err
	}
	meta, err = api.NewCatalog(local).Describe(name)
	return meta, errors.Join(err, local.Close())
}

func agentText(name string, m *agents.Metadata) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", name, firstLine(m.Short))
	if long := strings.TrimSpace(m.Long); long != "" {
		fmt.Fprintf(&b, "\n%s\n", long)
	}
	parametersText(&b, m)
	b.WriteString("\nActions and their recommended timing:\n")
	for _, a := range m.Actions {
		line := "  " + a.Name
		if a.Role != "" {
			line += " role=" + a.Role
		}
		if a.Interval > 0 {
			line += " interval=" + a.Interval.String()
		}
		if a.Timeout > 0 {
			line += " timeout=" + a.Timeout.String()
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}

// parametersText lists the parameters; those that are taken but not advised go
// into one line.
func parametersText(b *strings.Builder, m *agents.Metadata) {
	b.WriteString("\nParameters (* is required):\n")
	var old []string
	for _, p := range m.Parameters {
		if p.Deprecated {
			old = append(old, p.Name)
			continue
		}
		mark := ""
		if p.Required {
			mark = "*"
		}
		kind := p.Type
		if len(p.Options) > 0 {
			kind = strings.Join(p.Options, "|")
		}
		fmt.Fprintf(b, "  %s%s (%s", p.Name, mark, kind)
		if p.Default != "" {
			fmt.Fprintf(b, ", default %s", p.Default)
		}
		fmt.Fprintf(b, "): %s\n", firstLine(p.Short))
	}
	if len(old) > 0 {
		fmt.Fprintf(b, "\nAccepted for compatibility, not recommended: %s\n", strings.Join(old, ", "))
	}
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return line
}
