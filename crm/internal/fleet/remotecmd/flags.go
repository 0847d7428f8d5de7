package remotecmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/groups"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

const nodesHelp = `

NODES are names and ranges such as n[1-3,7], or groups: @all, @up, @voters, @standby,
@RESOURCE, @ATTRIBUTE=VALUE, and @failed for the nodes where your last command failed.
Combine them with "," (or), "!" (but not), "&" (and) and "^" (exactly one).`

// where are the flags that all these commands have.
type where struct {
	on      []string
	timeout console.Duration
}

func (w *where) addFlags(app *console.App, cmd *cobra.Command, otherwise string) {
	cmd.Long += nodesHelp
	cmd.Flags().StringArrayVar(&w.on, "on", nil, "the `NODES`, such as n[1-3] or @all"+otherwise)
	cmd.Flags().Var(&w.timeout, "timeout", "time limit for the operation on each node")
	cmd.Flags().Lookup("timeout").DefValue = "10m"
	_ = cmd.RegisterFlagCompletionFunc("on", completeSet(app)) // the flag exists
}

// order is for the nodes that were named, or else for all.
func (w *where) order() remoteexec.Order {
	o := remoteexec.Order{On: "@all", TimeoutMS: (time.Duration(w.timeout) + time.Millisecond - 1).Milliseconds()}
	if len(w.on) > 0 {
		o.On = strings.Join(w.on, ",")
	}
	return o
}

// needNodes keeps a forgotten flag from changing all nodes.
func (w *where) needNodes() error {
	if len(w.on) == 0 {
		return &exit.Misuse{Text: "no nodes were specified", Hint: "use --on NODES, such as --on @all", Flag: true}
	}
	return nil
}

// completeSet offers nodes and groups after the last operator of a set.
func completeSet(app *console.App) console.Completer {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		names, before := app.Names(cmd), prefix[:strings.LastIndexAny(prefix, ",!&^")+1]
		words := slices.Concat(names.Nodes, groups.Builtin)
		for _, resource := range names.Resources {
			words = append(words, "@"+resource)
		}
		for i := range words {
			words[i] = before + words[i]
		}
		return console.Matching(words, nil, prefix), console.WordsOnly
	}
}

// otherNodes is the set of all nodes but the one whose files this program sees.
func otherNodes(ctx context.Context, app *console.App) (string, error) {
	if app.IsRemote() {
		return "@all", nil
	}
	c, err := app.API().Cluster(ctx)
	if err != nil {
		return "", err
	}
	return "@all!" + c.Self, nil
}
