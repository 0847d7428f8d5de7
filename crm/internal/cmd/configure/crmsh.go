package configure

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/crmsh"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// crmshCommands are the configuration lines of crmsh as commands: "crm
// configure primitive …".
func crmshCommands(app *console.App) []*cobra.Command {
	var out []*cobra.Command
	for _, c := range crmsh.Commands() {
		cmd := &cobra.Command{
			Use:                c.Name + " " + c.Args,
			Short:              c.Help,
			Example:            "  crm configure " + c.Example,
			Hidden:             c.Refused(),
			DisableFlagParsing: true, // "-inf:" is a score
			RunE: func(cmd *cobra.Command, args []string) error {
				words, help, err := console.TakeGlobalFlags(cmd, args)
				if err != nil {
					return err
				}
				if help {
					return cmd.Help()
				}
				return applyLine(cmd.Context(), app, append([]string{c.Name}, words...))
			},
			ValidArgsFunction: lineCompleter(app, c.Name),
		}
		cmd.Aliases = map[string][]string{"ms": {"master"}, "colocation": {"collocation"}}[c.Name]
		out = append(out, cmd)
	}
	return out
}

func applyLine(ctx context.Context, a *console.App, words []string) error {
	return EditConfig(ctx, a, secretive.Command(words), func(set config.Set) (config.Set, []string, error) {
		out, notes, err := crmsh.Apply(set, words)
		if _, ok := errors.AsType[*crmsh.ExistsError](err); ok {
			err = exit.Errorf(exit.Exists, "%w", err)
		}
		return out, notes, err
	}, attributesOfLine(words)...)
}

// lineCompleter offers what can follow in a configuration line.
func lineCompleter(a *console.App, kind string) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		switch kind {
		case "primitive", "rsc_template":
			return completePrimitive(a, cmd, args, prefix)
		case "group", "clone", "ms", "location", "colocation", "order", "tag", "rsc_ticket":
			if len(args) == 0 {
				return nil, console.WordsOnly
			}
			if kind == "location" && len(args) >= 3 {
				return a.CompleteNodes(cmd, nil, prefix)
			}
			return a.CompleteResources(cmd, nil, prefix)
		case "monitor", "modgroup", "ungroup":
			return a.CompleteResources(cmd, nil, prefix)
		case "node":
			return a.CompleteNodes(cmd, args, prefix)
		case "property":
			return optionWords(args, prefix), console.WordsOnly | cobra.ShellCompDirectiveNoSpace
		}
		return nil, console.WordsOnly
	}
}

func completePrimitive(a *console.App, cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	switch {
	case len(args) == 0:
		return nil, console.WordsOnly
	case len(args) == 1:
		return a.Offer(agentNames)(cmd, nil, prefix)
	case slices.Contains(args, "op"):
		words := []string{"interval=", "timeout=", "on-fail=", "role=", "enabled="}
		if args[len(args)-1] == "op" {
			words = []string{"monitor", "start", "stop", "promote", "demote"}
		}
		return console.Matching(words, args, prefix), console.WordsOnly | cobra.ShellCompDirectiveNoSpace
	case slices.Contains(args, "meta"):
		words := []string{"target-role=", "resource-stickiness=", "migration-threshold=", "failure-timeout=", "is-managed=", "maintenance=", "priority=", "requires=", "op"}
		return console.Matching(words, args, prefix), console.WordsOnly | cobra.ShellCompDirectiveNoSpace
	}
	agent := agentOfLine(args[1])
	if model.MeansOCF(agent) {
		agent = model.Spec(model.Primitive("", agent)).String()
	}
	words := parameterWords(a, cmd, agent, args, prefix)
	return append(words, console.Matching([]string{"op", "meta"}, nil, prefix)...), console.WordsOnly | cobra.ShellCompDirectiveNoSpace
}

// agentOfLine is the full name of an agent in a crmsh line.
func agentOfLine(word string) string {
	if !strings.Contains(word, ":") && strings.ToLower(word) != word {
		return "ocf:heartbeat:" + word
	}
	return word
}

// options are the cluster options, with what they are for.
var options = map[string]string{
	"no-quorum-policy": "what to do without quorum: stop, freeze, demote, ignore, fence", "fencing-enabled": "whether failed nodes are fenced; disable only in test clusters",
	"stonith-action": "reboot or off", "stonith-timeout": "time limit for one fencing attempt", "stop-all-resources": "keep everything stopped",
	"maintenance-mode": "stop managing all resources", "start-failure-is-fatal": "after a failed start, ban the resource from that node", "symmetric-cluster": "resources may run everywhere",
	"placement-strategy": "default, utilization, minimal, balanced", "priority-fencing-delay": "delay before fencing the node with higher priority",
	"cluster-recheck-interval": "how often time-based rules are evaluated", "concurrent-fencing": "fence several nodes concurrently",
	"node-health-strategy": "how node health attributes affect placement", "stop-orphan-resources": "stop resources that are no longer configured",
	"node-action-limit": "maximum concurrent operations per node", "enable-startup-probes": "probe resources before managing them",
	"migration-limit": "maximum concurrent live migrations per node",
}

func optionWords(args []string, prefix string) []string {
	var words []string
	for name, help := range options {
		words = append(words, name+"=\t"+help)
	}
	slices.Sort(words)
	return console.Matching(words, args, prefix)
}
